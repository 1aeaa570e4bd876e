package logtail

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func TestInFindsTheCause(t *testing.T) {
	const goodbye = "26/12/21 04:00:07 INFO ShutdownHookManager: Shutdown hook called\n26/12/21 04:00:07 INFO ShutdownHookManager: Deleting directory /tmp/spark-1\n"
	for name, tc := range map[string]struct{ log, want string }{
		"a task that Spark has retried": {"26/12/21 04:00:01 WARN TaskSetManager: Lost task 0.0\nCaused by: java.io.EOFException: x\n" +
			"26/12/21 04:00:05 INFO DAGScheduler: Job 0 finished: collect\n3 null keys\n" + goodbye, "3 null keys"},
		"a reason on later lines": {": org.apache.spark.SparkException: Lost task 0.0 Reason: \nThe executor exited.\n",
			"org.apache.spark.SparkException: Lost task 0.0"},
		"a class that isn't there": {"Error: Failed to load class org.example.Pi.\n" + goodbye, "Error: Failed to load class org.example.Pi."},
		"a program that isn't there": {"+ exec /usr/bin/tini -s -- /opt/spark/bin/spark-submit\n" +
			"python3: can't open file '/app/pi.py': [Errno 2] No such file or directory\n" + goodbye,
			"python3: can't open file '/app/pi.py': [Errno 2] No such file or directory"},
		"an exception in Java": {"Exception in thread \"main\" org.apache.spark.SparkException: Job aborted due to stage failure: Task 0 failed 4 times\n" +
			"Driver stacktrace:\n\tat org.apache.spark.scheduler.DAGScheduler.abortStage(DAGScheduler.scala:2898)\n" +
			"Caused by: java.io.FileNotFoundException: /data/in.csv (No such file or directory)\n\tat java.base/java.io.FileInputStream.open0(Native Method)\n\t... 12 more\n" + goodbye,
			"java.io.FileNotFoundException: /data/in.csv (No such file or directory)"},
		"an exception in Python": {"Traceback (most recent call last):\n  File \"/app/pi.py\", line 3, in <module>\n    main()\n    ^^^^^^\nValueError: no rows for 2026-12-20\n" + goodbye,
			"ValueError: no rows for 2026-12-20"},
		"a Java exception reported by Python": {"py4j.protocol.Py4JJavaError: An error occurred while calling None.org.apache.spark.api.java.JavaSparkContext.\n" +
			": java.lang.IllegalStateException: Spark context stopped while waiting for backend\n\tat x\n\n" + goodbye,
			"java.lang.IllegalStateException: Spark context stopped while waiting for backend"},
		"an exception whose beginning is cut off": {"e.spark.SparkContext.<init>(SparkContext.scala:600)\n\tat Pi.main(Pi.java)\nCaused by: java.net.UnknownHostException: store\n\t... 3 more\n",
			"java.net.UnknownHostException: store"},
		"a stack trace of which the end is left": {"ntext.<init>(SparkContext.scala:723)\n\tat org.apache.spark.api.java.JavaSparkContext.<init>(JavaSparkContext.scala:59)\n" +
			"\tat java.base/java.lang.Thread.run(Unknown Source)\n\n" + goodbye, ""},
		"an error that is only logged": {"26/12/21 04:00:01 ERROR SparkContext: Error initializing SparkContext.\n\tat x\n" + goodbye, "SparkContext: Error initializing SparkContext."},
		"plain output":                 {"26/12/21 04:00:01 WARN Utils: x\nmissing argument: date\n" + goodbye, "missing argument: date"},
		"colours, and what isn't text": {"\x1b[31mKeyError: 'a\u202eb'\x1b[0m\r\n", "KeyError: 'a b'"},
		"nothing at all":               {goodbye, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := In(tc.log); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

// For any log, the excerpt is a single short line of printable characters.
func TestExcerptIsSafe(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		words := In(string(rapid.SliceOfN(rapid.Byte(), 0, 2048).Draw(t, "log")) + rapid.String().Draw(t, "end"))
		if !utf8.ValidString(words) || utf8.RuneCountInString(words) > maxLength+1 || strings.ContainsFunc(words, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("%q", words)
		}
	})
}

func TestLinesRemovesControlCharacters(t *testing.T) {
	if got := Lines("[\x1b[0;1;31m!!\x1b[0m] Failed\r\n\x1b]0;title\a\tat 1"); got != "[!!] Failed\n]0;title\tat 1" {
		t.Errorf("got %q", got)
	}
}

func TestNoPartOfAStackFrameIsAnError(t *testing.T) {
	const frame = "\tat com.example.ExceptionReportingStage.execute(ExceptionReportingStage.java:26)\n"
	for cut := range len(frame) {
		if got := In(frame[cut:] + frame + "\t... 35 more\n"); got != "" {
			t.Errorf("a log that lacks its first %d bytes: got %q", cut, got)
		}
	}
}
