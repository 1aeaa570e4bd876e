package joblog

import (
	"regexp"
	"strings"
)

// Level is the severity of a line. It is empty for a line that is neither a warning nor an error.
type Level string

// The levels.
const (
	Warning Level = "warning"
	Error   Level = "error"
)

// LevelHint is a regular expression that matches the lowercase form of every line with a level, and of some other lines.
const LevelHint = `warn|error|fatal|crit|panic|severe|exception|traceback`

// KlogHint is a regular expression that matches the remaining lines with a level.
const KlogHint = `^[WEF][0-9]{4} `

var klogHeader = regexp.MustCompile(KlogHint)

var levelNames = map[string]Level{
	"trace": "", "debug": "", "info": "", "notice": "", "warn": Warning, "warning": Warning,
	"error": Error, "fatal": Error, "crit": Error, "critical": Error, "panic": Error, "severe": Error,
}

// includes reports whether a filter for l selects a line with the given level.
func (l Level) includes(line Level) bool { return line == l || line == Error }

// levelOf returns the first level that the beginning of a line names.
func levelOf(line string) Level {
	const searched = 500
	if line = line[:min(len(line), searched)]; klogHeader.MatchString(line) {
		if line[0] == 'W' {
			return Warning
		}
		return Error
	}
	if strings.HasPrefix(line, "Traceback (") || strings.HasPrefix(line, "Exception in thread") {
		return Error
	}
	previous := ""
	for start, end := nextWord(line, 0); start < end; start, end = nextWord(line, end) {
		word := line[start:end]
		if level, found := levelOfWord(previous, word, line[end:]); found {
			return level
		}
		previous = word
	}
	return ""
}

// nextWord returns the bounds of the first run of ASCII letters from an offset on. It skips ANSI colors.
func nextWord(line string, from int) (start, end int) {
	isLetter := func(i int) bool { return i < len(line) && 'a' <= line[i]|0x20 && line[i]|0x20 <= 'z' }
	inEscape := false
	for start = from; start < len(line) && (inEscape || !isLetter(start)); start++ {
		inEscape = line[start] == '\x1b' || inEscape && !isLetter(start)
	}
	for end = start; isLetter(end); {
		end++
	}
	return start, end
}

// levelOfWord reports whether a word names the level of its line, as in ERROR, level=error, [error], "error:" and
// "ValueError:". The word in "no error found" or "errors=0" does not.
func levelOfWord(previous, word, rest string) (level Level, found bool) {
	colon := strings.HasPrefix(rest, ":")
	switch {
	case colon && (strings.HasSuffix(word, "Error") || strings.HasSuffix(word, "Exception")):
		return Error, true
	case colon && strings.HasSuffix(word, "Warning"):
		return Warning, true
	case colon, strings.HasPrefix(rest, "]"), word[len(word)-1] <= 'Z',
		previous == "level", previous == "levelname", previous == "severity":
		level, found = levelNames[strings.ToLower(word)]
	}
	return level, found
}
