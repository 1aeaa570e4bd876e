package history

// columnType determines how a column is encoded in a dump, and how it is bounded on import.
type columnType int

const (
	idColumn columnType = iota
	nameColumn
	messageColumn
	jsonColumn
	intColumn
	floatColumn
)

type column struct {
	name string
	kind columnType
}

// table describes a table for Export and Import.
type table struct {
	name string
	// version is the migration that created the table.
	version int64
	columns []column
	// merge is the clause that resolves a conflict between an imported row and a stored row. Importing the same row
	// twice has the same result as importing it once.
	merge string
}

const keepStored = `ON CONFLICT DO NOTHING`

// tables lists every table with history, in the order in which Write locks them.
var tables = []table{
	{"changes", 1, []column{
		{"id", idColumn}, {"at", intColumn}, {"caller", nameColumn}, {"operation", nameColumn}, {"job", nameColumn}, {"object", nameColumn},
		{"status", intColumn},
	}, keepStored},
	{"jobs", 1, []column{
		{"id", idColumn}, {"kind", nameColumn}, {"namespace", nameColumn}, {"name", nameColumn}, {"queue", nameColumn}, {"submitter", nameColumn},
		{"state", nameColumn}, {"version", intColumn}, {"created", intColumn}, {"deleted", intColumn}, {"labels", jsonColumn},
		{"shown", jsonColumn},
	}, `ON CONFLICT (id) DO UPDATE SET queue = excluded.queue, submitter = excluded.submitter, state = excluded.state,
  version = excluded.version, labels = excluded.labels, shown = excluded.shown,
  deleted = CASE WHEN excluded.deleted < jobs.deleted THEN excluded.deleted ELSE jobs.deleted END
WHERE excluded.version >= jobs.version`},
	{"logs", 1, []column{
		{"job", idColumn}, {"pod", nameColumn}, {"container", nameColumn}, {"run", intColumn}, {"role", nameColumn}, {"location", messageColumn},
		{"size", intColumn}, {"archived", intColumn},
	}, keepStored},
	// The dump recorded a running pod earlier than this database did, so the queue, submitter and flavor from the dump take
	// precedence.
	{"pods", 1, []column{
		{"id", idColumn}, {"namespace", nameColumn}, {"queue", nameColumn}, {"submitter", nameColumn}, {"cpu", intColumn}, {"memory", intColumn},
		{"gpu", intColumn}, {"started", intColumn}, {"ended", intColumn},
	}, `ON CONFLICT (id) DO UPDATE SET queue = CASE WHEN excluded.queue = '' THEN pods.queue ELSE excluded.queue END,
  submitter = CASE WHEN excluded.submitter = '' THEN pods.submitter ELSE excluded.submitter END, ` + mergeGPUAndEnd},
	{"pods_lent", 6, []column{{"pod", idColumn}, {"lent_cpu", intColumn}, {"lent_memory", intColumn}}, keepStored},
	{"pods_gpu", 8, []column{{"pod", idColumn}, {"exact_gpu", floatColumn}}, mergeExactGPU},
	{"pods_flavor", 7, []column{{"pod", idColumn}, {"flavor", nameColumn}}, `ON CONFLICT (pod) DO UPDATE SET flavor = excluded.flavor`},
	{"resizes", 5, []column{{"pod", idColumn}, {"resized", intColumn}, {"cpu", intColumn}, {"memory", intColumn}}, keepStored},
	{"samples", 2, []column{{"at", intColumn}, {"figures", jsonColumn}}, keepStored},
	// The tables shares and idle hold daily sums. Adding the imported sum to the stored sum would count a repeated
	// import twice, so the larger sum is kept.
	{"shares", 3, []column{
		{"day", intColumn}, {"queue", nameColumn}, {"minutes", intColumn}, {"cpu", floatColumn}, {"memory", floatColumn}, {"gpu", floatColumn},
	}, `ON CONFLICT (day, queue) DO UPDATE SET minutes = excluded.minutes, cpu = excluded.cpu, memory = excluded.memory, gpu = excluded.gpu
WHERE excluded.minutes >= shares.minutes`},
	{"idle", 4, []column{
		{"day", intColumn}, {"namespace", nameColumn}, {"queue", nameColumn}, {"submitter", nameColumn}, {"gpu", floatColumn},
	}, `ON CONFLICT (day, namespace, queue, submitter) DO UPDATE SET gpu = excluded.gpu WHERE excluded.gpu > idle.gpu`},
	{"states", 1, []column{
		{"job", idColumn}, {"version", intColumn}, {"since", intColumn}, {"state", nameColumn}, {"reason", nameColumn},
		{"message", messageColumn},
	}, `ON CONFLICT (job, version) DO UPDATE SET since = excluded.since WHERE excluded.since < states.since`},
	{"waits", 2, []column{{"job", idColumn}, {"since", intColumn}, {"message", messageColumn}}, keepStored},
}

// schemaVersion is the number of the last migration that is reflected in the variable tables.
const schemaVersion = 8
