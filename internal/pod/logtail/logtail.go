// Package logtail extracts the cause of a failure from the end of a log.
package logtail

import (
	"regexp"
	"strings"
	"unicode"
)

// maxLength limits the length of an excerpt, in characters.
const maxLength = 300

// workerCrashed is part of an exception of Spark whose own cause is only a closed socket.
const workerCrashed = "Python worker exited unexpectedly"

var (
	// stack matches the lines of a Java or Python stack trace, and the commands that a shell prints with "set -x". It
	// also matches the end of a stack trace line, because a truncated log can begin in the middle of a line.
	stack = regexp.MustCompile(`^(\s|\.\.\. \d+ more|\+ |Traceback )|\([\w$]+\.(java|scala|kt):\d+\)$|\((Native Method|Unknown Source)\)$`)
	// cutFrame matches the first line of a log that begins anywhere inside a Java stack trace.
	cutFrame = regexp.MustCompile(`\A[^\n(]{0,100}\)\r?\n\t(at |\.\.\. )`)
	// nonError matches log lines below the error level, in any layout.
	nonError = regexp.MustCompile(`^.{0,60}\b(TRACE|DEBUG|INFO|WARN|WARNING)\b`)
	// logged matches the prefix of an error line in Spark's default log layout.
	logged = regexp.MustCompile(`^\S+ \S+ ERROR `)
	// thrown matches an error or exception by its class name, with the prefix that Java or Py4J adds.
	thrown = regexp.MustCompile(`^(?:Caused by: |: |Exception in thread "[^"]*" )?` +
		`((?:[\w$]+\.)*[\w$]*(?:Error|Exception|Failure|Exit|Interrupt)\b.*)`)
	colour = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]`)
)

var sparkJobEnd = regexp.MustCompile(`DAGScheduler: Job \d+ (finished|failed).*\n`)

// afterRecovery cuts a Spark driver's log after the last job that succeeded although it lost tasks.
func afterRecovery(log string) string {
	cut, start := 0, 0
	for _, end := range sparkJobEnd.FindAllStringSubmatchIndex(log, -1) {
		if log[end[2]:end[3]] == "finished" && strings.Contains(log[start:end[0]], "TaskSetManager: Lost task") {
			cut = end[1]
		}
		start = end[1]
	}
	return log[cut:]
}

// In returns the line of a log that best explains a failure: the last exception, or otherwise the last logged error, or
// otherwise the last other line. It returns "" if no line qualifies.
func In(log string) string {
	var raised, loggedError, last string
	for line := range strings.SplitSeq(cutFrame.ReplaceAllString(afterRecovery(log), "\t"), "\n") {
		line = strings.TrimRight(colour.ReplaceAllString(line, ""), "\r ")
		switch match := thrown.FindStringSubmatch(line); {
		case match != nil && strings.Contains(raised, workerCrashed) && strings.HasPrefix(line, "Caused by: java."):
		case match != nil:
			raised = strings.TrimSuffix(match[1], " Reason:") // Spark continues on the next lines.
		case line == "", stack.MatchString(line), nonError.MatchString(line):
		case logged.MatchString(line):
			loggedError = logged.ReplaceAllString(line, "")
		default:
			last = line
		}
	}
	for _, candidate := range []string{raised, loggedError, last} {
		if candidate != "" {
			return Printable(candidate)
		}
	}
	return ""
}

// rankPrefix matches the prefix that PyTorch adds to the lines of a traceback.
var rankPrefix = regexp.MustCompile(`^\[rank\d+\]: `)

// Exception returns the exception that a line of a log reports, or "".
func Exception(line string) string {
	if match := thrown.FindStringSubmatch(rankPrefix.ReplaceAllString(colour.ReplaceAllString(line, ""), "")); match != nil {
		return Printable(match[1])
	}
	return ""
}

// Lines returns a log without color codes and other terminal control characters.
func Lines(log string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, colour.ReplaceAllString(log, ""))
}

// Printable returns text on one line, without unprintable characters, and truncated to a fixed length.
func Printable(text string) string {
	var out strings.Builder
	length := 0
	for _, r := range text {
		if length++; length > maxLength {
			return out.String() + "…"
		}
		if !unicode.IsPrint(r) || r == unicode.ReplacementChar {
			r = ' '
		}
		out.WriteRune(r)
	}
	return strings.TrimSpace(out.String())
}
