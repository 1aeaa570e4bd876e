package trace

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// sacct has the format of "sacct --parsable2", with a held job, a step, a cancelled job and a running job.
const sacct = `JobID|JobName|Account|User|Partition|Submit|Eligible|Start|End|Timelimit|AllocTRES|State
7|"a" b|nlp|ann|gpu|2030-01-31T08:00:00|2030-01-31T09:00:00|2030-01-31T09:10:00|2030-01-31T10:10:00|1-02:00:00|` +
	`billing=2K,cpu=2K,gres/gpu:a100=12,gres/gpu=12,mem=1.50T,node=2|COMPLETED
7.batch|batch|nlp||gpu|2030-01-31T09:10:00|2030-01-31T09:10:00|2030-01-31T09:10:00|2030-01-31T10:10:00||cpu=8,node=1|COMPLETED
8|b|nlp|ann|gpu|2030-01-31T09:00:00|Unknown|None|2030-01-31T09:05:00|Partition_Limit||CANCELLED by 1000
9_1|c|web|bob|cpu|2030-01-31T09:30:00|2030-01-31T09:30:00|2030-01-31T09:30:00|Unknown|UNLIMITED|cpu=1,gres/gpu:t4=1,mem=500M,node=1|RUNNING
`

func read(t *testing.T, text string, o Options) *History {
	t.Helper()
	h, err := Read([]byte(text), o)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestTheOutputOfSacctIsRead(t *testing.T) {
	want := []Job{
		{
			GPUs: 12, Pods: 2, MilliCPU: 2048_000, Memory: 3 << 39, Runs: time.Hour, Declared: 26 * time.Hour, Waited: 10 * time.Minute,
			Model: `"a" b`, Queue: "nlp", User: "ann", Partition: "gpu",
		},
		{
			At: 30 * time.Minute, GPUs: 1, Pods: 1, MilliCPU: 1000, Memory: 500 << 20, Runs: 40 * time.Minute,
			Model: "c", Queue: "web", User: "bob", Partition: "cpu",
		},
	}
	aligned := ""
	for i, line := range strings.Split(strings.TrimSpace(sacct), "\n") {
		for cell := range strings.SplitSeq(line, "|") {
			aligned += fmt.Sprintf("%70s ", cell)
		}
		if aligned += "\n"; i == 0 {
			aligned += strings.Repeat(strings.Repeat("-", 70)+" ", 12) + "\n"
		}
	}
	for name, text := range map[string]string{
		"parsable2": sacct, "parsable": strings.ReplaceAll(sacct, "\n", "|\n"), "aligned": aligned,
		"below two lines of its command": "$ sacct -P \\\n  -o JobID,Submit,Start,End,AllocTRES\n\n" + sacct,
		"aligned below its command":      "$ sacct -o JobID,Submit,Start,End,AllocTRES\n" + aligned,
		"below its command":              "$ sacct -P -o JobID,Submit,Start,End,AllocTRES\n" + sacct,
	} {
		h := read(t, text, Options{})
		if !slices.Equal(h.Jobs, want) || len(h.Skipped) != 2 || len(h.Adjusted) != 1 || h.Unused != nil {
			t.Errorf("%s: got %+v", name, h)
		}
	}
}

func TestPagesOfTheHTTPAPIAreRead(t *testing.T) {
	const page = `{"items":[{"id":"a","effectiveQueue":"nlp","pods":2,"requests":{"cpu":"1500m","memory":"2Gi","amd.com/gpu":"4"},
		"created":"2030-01-31T08:00:00Z","started":"2030-01-31T08:01:00Z","finished":"2030-01-31T08:03:00Z"}],"next":"x"}`
	h := read(t, page+"\n"+page+`{"items":[{"namespace":"n","name":"waits","created":"2030-01-31T08:00:00Z"}]}`, Options{})
	want := Job{GPUs: 4, Pods: 2, MilliCPU: 1500, Memory: 2 << 30, Runs: 2 * time.Minute, Waited: time.Minute, Queue: "nlp"}
	notes := []string{"skipped 1 row: another row has the same job (/)", "skipped 1 row: the job has not started, or waits to restart (n/waits)"}
	if !slices.Equal(h.Jobs, []Job{want}) || !slices.Equal(h.Notes(), notes) {
		t.Errorf("got %+v", h)
	}
}

func TestMissingPagesAndCountsAreNoted(t *testing.T) {
	for text, want := range map[string]string{
		`{"items":[{"requests":{"cpu":"1"},"created":"2030-01-31T08:00:00Z","started":"2030-01-31T08:01:00Z"}],"next":"x"}`: "incomplete",
		"submit,start,end,gpus\n1900000000,0,0,1\n1900000000,1900000001,1900000002,1":                                       "has not started",
		"submit,duration,cpus,gpus\n0,60,1,N/A":                                                                             "GPUs is missing",
	} {
		if notes := read(t, text, Options{}).Notes(); len(notes) == 0 || !strings.Contains(notes[0], want) {
			t.Errorf("%s: got %q", text, notes)
		}
	}
}

func TestAWaitAfterAnEvictionIsNoRuntime(t *testing.T) {
	const job = `"peakRequests":{"cpu":"1"},"created":"2030-01-31T08:00:00Z","started":"2030-01-31T08:01:00Z"`
	h := read(t, `{"items":[{`+job+`,"finished":"2030-01-31T08:10:00Z","requeuedSeconds":300},{`+job+`,"state":"Queued"}]}`, Options{})
	if want := (Job{MilliCPU: 1000, Runs: 4 * time.Minute, Waited: 6 * time.Minute}); !slices.Equal(h.Jobs, []Job{want}) || len(h.Skipped) != 1 {
		t.Errorf("got %+v", h)
	}
}

func TestAnEvictedAttemptIsNoRuntime(t *testing.T) {
	h := read(t, `{"items":[{"requests":{"cpu":"1"},"created":"2030-01-31T08:00:00Z","started":"2030-01-31T08:01:00Z",
		"finished":"2030-01-31T08:10:00Z","requeuedSeconds":300,"evictedSeconds":60}]}`, Options{})
	if want := (Job{MilliCPU: 1000, Runs: 3 * time.Minute, Waited: 7 * time.Minute}); !slices.Equal(h.Jobs, []Job{want}) || len(h.Adjusted) != 1 {
		t.Errorf("got %+v", h)
	}
}

func TestTheOdditiesOfRealExportsAreRead(t *testing.T) {
	// The clocks in New York repeat the hour from 1:00 on 3 November 2030.
	h := read(t, `JobID|JobName|Account|Submit|Start|End|Timelimit|AllocTRES
1|a|b|ML_Lab|2030-11-03T01:40:00|2030-11-03T01:50:00|2030-11-03T01:10:00|Partition+|cpu=1
2|c|ml-lab|2030-11-03T01:41:00|2030-11-03T01:11:00|2030-11-03T01:12:00|30:00|cpu=1`, Options{TimeZone: "America/New_York"})
	want := []Job{
		{MilliCPU: 1000, Waited: 10 * time.Minute, Runs: 20 * time.Minute, Model: "a|b", Queue: "ML_Lab"},
		{At: time.Minute, MilliCPU: 1000, Waited: 30 * time.Minute, Runs: time.Minute, Declared: 30 * time.Minute, Model: "c", Queue: "ML_Lab"},
	}
	if !slices.Equal(h.Jobs, want) || h.Notes() != nil {
		t.Errorf("got %+v", h)
	}
	if notes := read(t, "submit,duration,GPU count\n1,1:30,1", Options{}).Notes(); len(notes) != 1 || !strings.Contains(notes[0], "minutes and seconds") {
		t.Errorf("got %q", notes)
	}
}

func TestOverlappingExportsCountEachJobOnce(t *testing.T) {
	h := read(t, "JobID,submit,start,end,gpus,state\n1,0,0,,1,RUNNING\n2,5,5,,1,FAILED\n1,0,0,60,1,COMPLETED\n1,90,90,99,1,COMPLETED", Options{})
	want := []Job{{GPUs: 1, Runs: time.Minute}, {At: 90 * time.Second, GPUs: 1, Runs: 9 * time.Second}}
	if !slices.Equal(h.Jobs, want) || len(h.Skipped) != 2 {
		t.Errorf("got %+v", h)
	}
}

func TestEveryFormOfATableGivesTheSameJobs(t *testing.T) {
	layouts := []string{
		time.RFC3339, time.DateTime, "2006/01/02 15:04:05", "02.01.2006 15:04:05", "02/01/2006 15:04:05", "1/2/06 3:04:05 PM",
		"2006-01-02 15:04:05.000000-07", "Jan 2, 2006 3:04:05 pm", "2-Jan-2006 15:04:05", time.ANSIC, "seconds", "milliseconds",
	}
	began := time.Date(2030, 1, 31, 8, 0, 0, 0, time.UTC)
	rapid.Check(t, func(t *rapid.T) {
		layout, comma := rapid.SampledFrom(layouts).Draw(t, "layout"), rapid.SampledFrom([]string{",", ";", "\t", ", "}).Draw(t, "comma")
		format := func(after time.Duration) string {
			at := began.Add(after)
			if number, has := map[string]int64{"seconds": at.Unix(), "milliseconds": at.UnixMilli()}[layout]; has {
				return fmt.Sprint(number)
			}
			return `"` + at.Format(layout) + `"`
		}
		order, rows := rapid.Permutation([]int{0, 1, 2, 3, 4}).Draw(t, "columns"), []string{}
		line := func(cells ...string) string {
			ordered := make([]string, len(cells))
			for i, n := range order {
				ordered[i] = cells[n]
			}
			return strings.Join(ordered, comma) + "\n" + rapid.SampledFrom([]string{"", "\n", comma + comma + "\n"}).Draw(t, "gap")
		}
		minutes := func(what string) time.Duration {
			return time.Duration(rapid.IntRange(1, 5000).Draw(t, what)) * time.Minute
		}
		var want []Job
		for at := time.Duration(0); len(want) < 3; at += minutes("interval") {
			j := Job{At: at, GPUs: rapid.IntRange(1, 2000).Draw(t, "gpus"), Waited: minutes("wait"), Runs: minutes("runtime"), Queue: "a, b"}
			want = append(want, j)
			rows = append(rows, line(format(at), format(at+j.Waited), format(at+j.Waited+j.Runs), fmt.Sprint(j.GPUs), `"a, b"`))
		}
		text := rapid.SampledFrom([]string{"", "Jobs of January\n\n", "sep=;\n"}).Draw(t, "title") +
			line("Submit Time", "START", "end_time", "GPUs", "Queue") + strings.Join(rapid.Permutation(rows).Draw(t, "rows"), "")
		if h, err := Read([]byte(text), Options{}); err != nil || !slices.Equal(h.Jobs, want) || h.Notes() != nil || !h.Began.Equal(began) {
			t.Fatalf("got %+v and %v from\n%s", h, err, text)
		}
	})
}

func TestAFaultyRowIsCountedWithItsReason(t *testing.T) {
	const valid = "submit,start,end,gpus,memory\n1,2,3,1,1Gi\n"
	for row, want := range map[string]string{
		"1,2,3,two,1Gi":    `gpus is not a number of at least 0 (line 3: "two")`,
		"1,2,3,-1,1Gi":     "gpus is not a number",
		"1,2,3,1e99,1Gi":   "gpus is not a number",
		"1,2,3,1,16":       "memory is not a size",
		"soon,2,3,1,1Gi":   "submit is not a time",
		"2,1,3,1,1Gi":      "out of order",
		"1,,,1,1Gi":        "has not started",
		"1,2,3,0,1Gi":      "neither GPUs nor CPUs",
		"1,2,3,1,1Gi,x":    "more values than the header",
		`1,2,3,1,1"Gi`:     "a quote is misplaced (line 3)",
		"2030-01+,2,3,1,0": "submit is cut off",
	} {
		if h := read(t, valid+row, Options{}); len(h.Jobs) != 1 || len(h.Notes()) != 1 || !strings.Contains(h.Notes()[0], want) {
			t.Errorf("%s: got %q, want %q", row, h.Notes(), want)
		}
	}
}

func TestAFileThatCouldBeMisreadIsRefused(t *testing.T) {
	const head = "submit,duration,gpus\n"
	for text, want := range map[string]string{
		"":                 "no line names the columns",
		"submit;gpus\n1;1": "lacks the columns start and end, or a column duration",
		head:               "has no jobs",
		"submit,duration,cpus,AllocGRES\n1,1,1,gpu:8": `the column "AllocGRES" is not read`,
		"7|train|gpu|2030-01-31T08:00:00":             "no line names the columns",
		head + "1,1,x":                                "skipped 1 row: gpus is not a number",
		head + "01/02/2030 08:00,1,1":                 "line 2: the date \"01/02/2030 08:00\" can begin with the day or the month",
		head + "47000.25,1,1":                         "day numbers of a spreadsheet",
		head + "1,1,1\n2030-01-31,1,1":                "to 2030-01-31 (line 3): remove the rows with wrong dates",
		`{"items":[{"kind":"Job"}]}`:                  "use the responses of GET /v1/jobs",
		"submit;duration;gpus\n1;1.200;1":             "can also separate thousands",
	} {
		if _, err := Read([]byte(text), Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestOptionsSettleTheOrderOfDatesAndTheTimeZone(t *testing.T) {
	// The clocks in Paris skip an hour in the night to 31 March 2030.
	h := read(t, "submit,start,end,gpus\n01/03/2030 0:00,01/03/2030 0:00,01/04/2030 0:00,1", Options{"dmy", "Europe/Paris"})
	if want := 31*day - time.Hour; h.Jobs[0].Runs != want {
		t.Errorf("got %s, want %s", h.Jobs[0].Runs, want)
	}
}

func TestTimesCanBeCompactOrNameTheirZone(t *testing.T) {
	want := time.Date(2030, 1, 31, 11, 2, 39, 0, time.UTC)
	for _, text := range []string{
		"20300131120239", "20300131T110239Z", "2030-01-31 12:02:39 CET", "2030-01-31 11:02:39 GMT", "Thu Jan 31 12:02:39 CET 2030",
		"2030-01-31 11:02:39 +0000", `"Jan 31, 2030 @ 12:02:39.000"`, "2030-01-31 11:02:39 +0000 UTC", "2030-01-31 06:02:39 -0500 EST",
	} {
		if h := read(t, "submit,duration,gpus\n"+text+",60,1", Options{TimeZone: "Europe/Paris"}); !h.Began.Equal(want) {
			t.Errorf("%s: got %s", text, h.Began)
		}
	}
	h := read(t, "submit,duration,gpus\n2030-01-31 12:00,60,1\n2030-01-31 12:00 EST,60,1", Options{TimeZone: "Europe/Paris"})
	if len(h.Jobs) != 1 || !strings.Contains(h.Notes()[0], "--time-zone") {
		t.Errorf("with another zone, got %+v", h)
	}
}

func TestTheNameOfAColumnCanGiveItsUnit(t *testing.T) {
	want := Job{GPUs: 1, Memory: 64 << 30, Runs: 90 * time.Minute, Declared: 2 * time.Hour}
	for _, text := range []string{
		"submit,gpus,Runtime (min),Memory (GB),time_limit_hours\n0,1,90,64,2",
		"submit,gpus,Duration (hh:mm),memory,Time limit (hh:mm:ss)\n0,1,1:30,64Gi,2:00:00",
		"submit,gpus,Duration (hh:mm),memory,Time limit (h:mm)\n0,1,1:30:00,64Gi,2",
		"submit,gpus,Duration (hh:mm),memory,Time limit (h:mm)\n0,1,90m,64Gi,2h",
		"submit,gpus,duration_ms,memory,time_limit\n0,1,5400000,64Gi,7200",
		"submit;gpus;duration_hours;mem_mb;TimelimitRaw\n0;1;1,5;65536;120",
		"submit,gpus,Runtime (min),Memory (GB),time_limit_hours\n0,1,1:30:00,64Gi,120m",
	} {
		if h := read(t, text, Options{}); !slices.Equal(h.Jobs, []Job{want}) || h.Unused != nil {
			t.Errorf("%q: got %+v", text, h)
		}
	}
}

func TestAJobCanRunThroughTheRepeatedHourEastOfGreenwich(t *testing.T) {
	h := read(t, "submit,start,end,gpus\n2030-10-27 01:00,2030-10-27 02:50,2030-10-27 02:10,8", Options{TimeZone: "Europe/Paris"})
	if j := h.Jobs[0]; j.Waited != 110*time.Minute || j.Runs != 20*time.Minute {
		t.Errorf("got %+v", j)
	}
}

func TestARowWithAnUnsetDateIsSkipped(t *testing.T) {
	const times = ",2030-01-31 12:00,2030-01-31 13:00,1\n"
	if h := read(t, "submit,start,end,gpus\n1970-01-01"+times+"2030-01-31"+times, Options{}); len(h.Jobs) != 1 || len(h.Skipped) != 1 {
		t.Errorf("got %+v", h)
	}
}

func TestAnOpenQuoteCostsOnlyItsRow(t *testing.T) {
	h := read(t, "submit,duration,gpus,name\n1,1,1,a\n2,1,1,\"b\n3,1,1,c\n4,1,1,\"d\"\n5,1,1,\"e\n6,1,1,f\n7,x,1,g", Options{})
	if notes := strings.Join(h.Notes(), "; "); len(h.Jobs) != 4 || !strings.Contains(notes, "2 rows: a quote is misplaced (line 3)") ||
		!strings.Contains(notes, "line 8") {
		t.Errorf("got %d jobs, and %s", len(h.Jobs), notes)
	}
}

func TestADamagedFileGivesValidJobsOrAnError(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 5000 {
		const noise = "0123456789,;|\t\n\"-:./=+ KT{"
		text := []byte(sacct)
		for range 1 + random.IntN(6) {
			text[random.IntN(len(text))] = noise[random.IntN(len(noise))]
		}
		h, err := Read(text, Options{})
		isInvalid := func(j Job) bool {
			return j.Runs <= 0 || min(int64(j.At), int64(j.Waited), int64(j.Declared), int64(j.GPUs), int64(j.Pods), j.MilliCPU, j.Memory) < 0
		}
		if err == nil && (len(h.Jobs) == 0 || slices.ContainsFunc(h.Jobs, isInvalid)) {
			t.Fatalf("got %+v from\n%s", h, text)
		}
	}
}

func TestTheTracesAreWhole(t *testing.T) {
	jobs := map[string]int{"e13805": 607, "2869ce": 533}
	for _, cluster := range Clusters() {
		got, err := Of(cluster)
		if err != nil || len(got) != jobs[cluster] {
			t.Errorf("%s has %d jobs, %v; want %d", cluster, len(got), err, jobs[cluster])
		}
	}
	if _, err := Load("no-such", Options{}); err == nil || !strings.Contains(err.Error(), "e13805") {
		t.Errorf("an unknown cluster: %v", err)
	}
}

func TestADateCanHaveItsOwnColumn(t *testing.T) {
	want := []Job{{GPUs: 1, Runs: time.Hour, Waited: 20 * time.Minute}}
	for _, text := range []string{
		"Submit Date;Submit Time;Start Date;Start Time;End Date;End Time;GPUs\n30/01/2030;23:50;31/01/2030;0:10:00;31/01/2030;1:10 AM;1",
		"submit_date,start_date,duration,gpus\n2030-01-30 23:50,2030-01-31 00:10,1h,1",
		"submit_date,submit,start,duration,gpus\n2030-01-30,2030-01-30 23:50,2030-01-31 00:10,1h,1",
	} {
		if h := read(t, text, Options{}); !slices.Equal(h.Jobs, want) || h.Unused != nil {
			t.Errorf("%s: got %+v", text, h)
		}
	}
}

func TestFilesOfOtherProgramsAreRead(t *testing.T) {
	began := time.Date(2030, 1, 31, 8, 0, 0, 0, time.UTC)
	for _, data := range []string{
		"Submit Time (UTC),duration,gpus,user\n2030-01-31 08:00,60,1,Müller",
		"submit;duration;gpus;user\r\n31.01.2030 09:00;60;1;M\xfcller\r\n",
		fmt.Sprintf("submit,duration,gpus,user\n%d,60,1,Müller", began.UnixMicro()),
		fmt.Sprintf("submit,duration,gpus,user\n%d,60,1,Müller", began.UnixNano()),
	} {
		text, err := textOf([]byte(data))
		if err != nil {
			t.Fatal(err)
		}
		if h := read(t, string(text), Options{TimeZone: "Europe/Berlin"}); !h.Began.Equal(began) || h.Jobs[0].User != "Müller" {
			t.Errorf("%q: got %+v", data, h)
		}
	}
	if _, err := textOf([]byte("\x1f\x8b\x08\x00")); err == nil || !strings.Contains(err.Error(), "unpack") {
		t.Errorf("got %v for gzip", err)
	}
}
