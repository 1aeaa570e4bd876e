package evaluate

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/benchmarks/trace"
)

// evaluate runs the command in a directory with the given files. It returns the output with single spaces, and the page.
func evaluate(t *testing.T, files map[string]string, args string) (text, page string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, content := range files {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c, out := NewCommand(), &strings.Builder{}
	c.SilenceUsage = true
	c.SetOut(out)
	c.SetErr(out)
	c.SetArgs(strings.Fields("--jobs jobs.csv " + args))
	if err := c.Execute(); err != nil {
		return out.String(), ""
	}
	html, err := os.ReadFile("evaluation.html")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " "), string(html)
}

func requireAll(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from: %.3000s", want, text)
		}
	}
}

const (
	// threeJobs ran side by side, each for an hour on a node of its own.
	threeJobs = "submit,start,end,gpus,queue\n0,0,3600,8,a\n0,0,3600,8,a\n0,0,3600,8,<script>b\n"
	node      = "{apiVersion: v1, kind: Node, metadata: {name: a}, status: {allocatable: {cpu: 8, nvidia.com/gpu: 8}}}"
)

func queueWith(name, spec string) string {
	return "---\napiVersion: scheduling.volcano.sh/v1beta1\nkind: Queue\nmetadata: {name: " + name + "}\nspec: {" + spec + "}\n"
}

func TestTheReportComparesTheHistoryWithTwoConfigurations(t *testing.T) {
	text, page := evaluate(t, map[string]string{"jobs.csv": threeJobs}, "--nodes 1:gpu=8 --add-nodes 2")
	// On one node, the jobs wait for 0, 1 and 2 hours.
	requireAll(t, text, "Observed 0 s 0 s 0 s 300 %", "Muster 60 min 60 min 2.0 h 100 %", "Alternative 0 s 0 s 0 s 100 %",
		"jobs with 5–8 GPUs, from Observed to Muster: mean 0 s → 60 min", "the real cluster was larger")
	requireAll(t, page, "Groups that wait longer", "&lt;script&gt;b", "What the model ignores", "3 nodes, 24 GPUs")
	if strings.Contains(page, "<script") || strings.Count(page, "<svg") != 3 {
		t.Error("the page has a script, or lacks a plot")
	}
}

func TestNodesAndQueuesComeFromManifests(t *testing.T) {
	text, _ := evaluate(t, map[string]string{
		"jobs.csv": threeJobs, "nodes.yaml": "apiVersion: v1\nkind: List\nitems: [" + strings.Repeat(node+",", 3) + "]",
		"now.yaml": queueWith("a", ""), "limited.yaml": queueWith("a", "capability: {nvidia.com/gpu: 8}") + queueWith("unused", ""),
	}, "--nodes nodes.yaml --queues now.yaml --compare-queues limited.yaml")
	requireAll(t, text, "Muster 0 s 0 s 0 s", "Alternative 20 min 0 s 60 min", "queue a, from Muster to Alternative: mean 0 s → 30 min",
		"these queues are not in the file of queues, and get the weight 1: <script>b")
}

func TestJobsKeepToTheirPartitionAndToTheLimitsOfUsers(t *testing.T) {
	const jobs = "submit,duration,cpus,partition,user,account\n0,600,8,a,ann,root\n0,600,8,a,bob,root\n" +
		"9000,600,4,,ann,q\n9000,600,4,,ann,q\n9000,600,4,,bob,q\n"
	limited := strings.Replace(queueWith("q", ""), "name: q", "name: q, annotations: {muster.sh/max-per-user: cpu=4}", 1)
	text, _ := evaluate(t, map[string]string{"jobs.csv": jobs, "q.yaml": limited},
		"--nodes 1:cpu=8,partition=a --nodes 4:cpu=8,partition=b --queues q.yaml")
	requireAll(t, text, "5 jobs", "Muster 4.0 min 0 s 10 min") // Two of five jobs wait for ten minutes.
}

func TestAJobThatCannotStartIsReported(t *testing.T) {
	text, _ := evaluate(t, map[string]string{"jobs.csv": threeJobs + "9,9,10,4000000,a\n9,9,10,16,a\n"}, "--nodes 1:gpu=8")
	requireAll(t, text, "5 jobs", "CANNOT START", "100 % 2", "Longer waits: 2 jobs cannot start in the run Muster (queue a)",
		"Muster: 2 jobs cannot start")
}

func TestAJobStartsOnNodesOfUnequalSize(t *testing.T) {
	text, _ := evaluate(t, map[string]string{"jobs.csv": "submit,duration,nodes,gpus\n0,600,2,12\n0,600,2,12\n"},
		"--nodes 1:gpu=8 --nodes 1:gpu=4")
	requireAll(t, text, "Muster 5.0 min", "more pods than it had nodes")
}

func TestWhatAReplayIgnoresIsNamedInTheTerminal(t *testing.T) {
	text, _ := evaluate(t, map[string]string{
		"jobs.csv": "submit,duration,cpus,account\n0,600,8,ML_Lab\n0,600,8,ML_Lab\n",
		"q.yaml":   queueWith("ml-lab", "capability: {cpu: 8, nvidia.com/gpu@a100: 4, nvidia.com/gpus: 4}"),
	}, "--nodes 2:cpu=8,gpu=1 --queues q.yaml")
	requireAll(t, text, "Muster 5.0 min", "no job requests any", "the amounts of nvidia.com/gpu@a100",
		"the amounts of nvidia.com/gpus in queue ml-lab, because no node has that resource")
}

func TestANodeCanBeInSeveralPartitions(t *testing.T) {
	text, _ := evaluate(t, map[string]string{"jobs.csv": "submit,duration,cpus,partition\n0,600,8,a\n0,600,8,b\n"},
		"--nodes 1:cpu=8,partition=a,partition=b --nodes 1:cpu=8")
	requireAll(t, text, "Muster 5.0 min", "1 node is in no job's partition", "no job can use some of the nodes")
}

func TestJobsThatExceedTheirTimeLimitsEnd(t *testing.T) {
	for _, duration := range []string{"3660", "7200"} {
		row := "0," + duration + ",3600,8\n"
		text, _ := evaluate(t, map[string]string{"jobs.csv": "submit,duration,time_limit,gpus\n" + row + row}, "--nodes 1:gpu=8 --reclaim")
		if requireAll(t, text, "2 jobs"); strings.Contains(text, "evictions") || strings.Contains(text, "time limit") != (duration == "7200") {
			t.Errorf("got %s", text)
		}
	}
}

func TestAJobFromBeforeTheExportedPeriodDoesNotDiluteTheUtilization(t *testing.T) {
	const jobs = "submit,duration,gpus\n0,1003600,4\n996400,3600,4\n1000000,3600,4\n1003600,3600,4\n"
	text, _ := evaluate(t, map[string]string{"jobs.csv": jobs}, "--nodes 1:gpu=8")
	requireAll(t, text, "4 jobs submitted in 12 days", "100 %", "the utilization covers the last 60 min")
}

func TestRoundedTimesInAShortHistoryDoNotExceedTheCapacity(t *testing.T) {
	text, _ := evaluate(t, map[string]string{"jobs.csv": "submit,start,end,gpus\n0,0,10,8\n0,12,31,8\n0,30,60,8\n60,60,70,8\n"}, "--nodes 1:gpu=8")
	if strings.Contains(text, "the real cluster was larger") {
		t.Errorf("got %s", text)
	}
}

func TestMoreNodesNeverKeepAJobFromStarting(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	nodes := func() string { return fmt.Sprintf("%d:gpu=%d", 1+random.IntN(4), 1<<random.IntN(4)) }
	for range 100 {
		first, other := &site{}, &site{}
		a, b, c := nodes(), nodes(), nodes()
		if err := cmp.Or(first.addNodes(a), first.addNodes(b), other.addNodes(a), other.addNodes(b), other.addNodes(c)); err != nil {
			t.Fatal(err)
		}
		h := &trace.History{}
		for gpus := int64(1); gpus <= newSeries("", first).gpus(); gpus *= 2 {
			h.Jobs = append(h.Jobs, trace.Job{GPUs: int(gpus), Runs: time.Minute})
		}
		for _, s := range []*site{first, other} {
			got, err := replay(t.Context(), "", h, s, first, simulation.Options(), func(int) {})
			if err != nil || len(got.stuck)+len(got.adjusted) > 0 {
				t.Fatalf("on %s and %s, and then %s: got %+v and %v", a, b, c, got, err)
			}
		}
	}
}

func TestAJobWithManyCPUsKeepsItsOneGPU(t *testing.T) {
	const jobs = "submit,duration,gpus,cpus\n0,3600,1,100\n0,3600,8,8\n0,3600,8,8\n"
	text, _ := evaluate(t, map[string]string{"jobs.csv": jobs}, "--nodes 2:cpu=64,gpu=8 --nodes 1:cpu=128,gpu=4")
	requireAll(t, text, "Muster 0 s 0 s 0 s")
}

func TestTheLetterCaseOfPartitionsDoesNotMatter(t *testing.T) {
	const jobs = "submit,duration,gpus,partition\n0,3600,8,Gpu\n0,3600,8,gpu\n"
	text, _ := evaluate(t, map[string]string{"jobs.csv": jobs}, "--nodes 1:gpu=8,partition=GPU --nodes 1:gpu=8,partition=other")
	requireAll(t, text, "Muster 30 min 30 min 60 min")
}

func TestCordonsAndOtherGPUsAreNoted(t *testing.T) {
	const nodes = "{kind: Node, status: {allocatable: {nvidia.com/gpu: 8}}}\n---\n" +
		"{kind: Node, spec: {unschedulable: true}, status: {allocatable: {amd.com/gpu: 8}}}"
	text, _ := evaluate(t, map[string]string{"jobs.csv": "submit,duration,gpus\n0,60,8\n", "nodes.yaml": "#\n" + nodes}, "--nodes nodes.yaml")
	requireAll(t, text, "are cordoned (1)", "ignores the resource amd.com/gpu")
}

func TestMistakesAreNamed(t *testing.T) {
	files := map[string]string{"jobs.csv": threeJobs, "node.yaml": node, "invalid.yaml": queueWith("a", "weight: -1")}
	for args, want := range map[string]string{
		"":                                     "--jobs and --nodes are required",
		"--nodes 4":                            "the count needs resources",
		"--nodes gpu=8":                        "such as 16:cpu=64",
		"--nodes 99999:gpu=8":                  "from 1 to 20000 nodes",
		"--nodes 1:gpu=eight":                  `invalid amount "gpu=eight"`,
		"--nodes 1:disk=1":                     `unknown name "disk"`,
		"--nodes 1:gpu=8 --nodes 1:cpu=8":      "only some nodes have an amount of cpu",
		"--nodes 1:cpu=8":                      "no job can start",
		"--nodes invalid.yaml":                 "has no Node",
		"--nodes node.yaml --queues node.yaml": "has no Queue",
		"--nodes node.yaml --queues invalid.yaml": "queue a: spec.weight=-1 is negative",
		"--nodes node.yaml --out jobs.csv":        "ends with .html",
		"--nodes node.yaml --out missing/a.html":  "does not exist",
	} {
		text, _ := evaluate(t, files, args)
		requireAll(t, text, want)
	}
}

func TestQueuesWithoutJobsAndAMissingStartAreNoted(t *testing.T) {
	text, _ := evaluate(t, map[string]string{
		"jobs.csv": "submit,duration,cpus,Queue Name\n0,600,8,ml-lab\n", "q.yaml": queueWith("mllab", "weight: 2"),
	}, "--nodes 1:cpu=8 --queues q.yaml")
	requireAll(t, text, "is in these queues: mllab", "the weight 1: ml-lab", "no column start")
}

func TestANegativeCountOfNodesNamesTheFlagForFewerNodes(t *testing.T) {
	if err := new(site).addNodes("-2"); err == nil || !strings.Contains(err.Error(), "--compare-nodes") {
		t.Errorf("got %v", err)
	}
}

func TestMistakesThatWouldChangeTheResultAreRefused(t *testing.T) {
	files := map[string]string{"jobs.csv": threeJobs, "q.yaml": queueWith("a", "capabilty: {cpu: 1}")}
	for args, want := range map[string]string{
		"--compare-queues q.yaml": `unknown field "capabilty"`, "--jobs jobs.csv": "join the files", "--queues a --queues b": "join the files",
	} {
		text, page := evaluate(t, files, "--nodes 1:gpu=8 "+args)
		if requireAll(t, text, want); page != "" {
			t.Errorf("%s: got a report", args)
		}
	}
}

func TestARiseIsShownInPercentOrAsAFactor(t *testing.T) {
	if got, want := formatChange(46*time.Minute, 138*time.Minute), "46 min → 2.3 h (3.0 times)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := formatChange(160*time.Minute, 177*time.Minute-time.Second), "2.7 h → 2.9 h (+11 %)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheStepsAndCopiesOfJobsDoNotCountAsMostRowsBeingSkipped(t *testing.T) {
	const times, later = "|2030-01-01T00:00:00|2030-01-01T00:00:00|", "2030-01-01T01:00:00|cpu=1,node=1\n"
	for rows, warns := range map[string]bool{
		"1.batch" + times + later + "1.0" + times + later:      false,
		"1" + times + later + "1" + times + later:              false,
		"2" + times + "soon|cpu=1\n3" + times + "soon|cpu=1\n": true,
	} {
		text, _ := evaluate(t, map[string]string{"jobs.csv": "JobID|Submit|Start|End|AllocTRES\n1" + times + later + rows}, "--nodes 1:cpu=8")
		if requireAll(t, text, "2 rows"); strings.Contains(text, "most rows were skipped") != warns {
			t.Errorf("want a warning: %t, got %s", warns, text)
		}
	}
}
