package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/vm/vmpod"
)

const (
	firstStartUnit = "muster-first-start.service"
	// firstStartScript exists on a disk from its first start until the script succeeds. The unit then renames the file
	// to firstStartDone.
	firstStartScript = "/var/lib/muster/first-start"
	firstStartDone   = firstStartScript + ".done"
)

// firstStart is the systemd unit that runs the first-start script at every boot until the script succeeds.
const firstStart = `[Unit]
Description=Commands for the first start
After=multi-user.target

[Service]
Type=oneshot
ExecStart=` + firstStartScript + `
ExecStartPost=/bin/mv ` + firstStartScript + ` ` + firstStartDone + `
ExecStopPost=-` + program + ` report-first-start
StandardOutput=journal+console
`

// currentScript returns the first-start script from the VM's spec.
func currentScript() string {
	if text, err := os.ReadFile(filepath.Join(vmpod.LimitsDir, vmpod.ScriptFile)); err == nil {
		return string(text)
	}
	return os.Getenv(vmpod.FirstStart)
}

// script returns a user's commands as an executable script. It adds a shebang line if there is none.
func script(text string) string {
	if strings.HasPrefix(text, "#!") {
		return text
	}
	return "#!/bin/sh\nset -e\n" + text + "\n"
}

// writeFirstStart stores the first-start script, if there is one. The file is replaced atomically, so that a full disk
// can neither truncate the script nor make it look finished.
func (m *machine) writeFirstStart() error {
	path, text := m.in(firstStartScript), script(m.firstStart)
	if stored, _ := os.ReadFile(path); m.firstStart == "" || string(stored) == text {
		return nil
	}
	if err := replace(path+".new", text, 0o700); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// enableFirstStart enables the first-start unit with the current script, unless the disk's first start is over. It
// reports the state on the console.
func (m *machine) enableFirstStart() error {
	if m.firstStart == "" {
		return nil
	}
	report := func(state, detail string) { fmt.Fprint(m.console, vmpod.FormatReport(state, detail)) }
	// The overlay would also show a script from an image that was saved from another VM.
	own := filepath.Join(m.disk, upper)
	if m.dataVolume {
		own = m.root
	}
	if _, err := os.Stat(filepath.Join(own, firstStartScript)); errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(own, firstStartDone)); err == nil {
			report(vmpod.ScriptSucceeded, "")
		} else {
			report(vmpod.ScriptSkipped, "")
		}
		return nil
	}
	if err := m.writeFirstStart(); err != nil {
		report(vmpod.ScriptFailed, "cannot store the script: "+err.Error())
		return nil // A VM with a full disk must still boot.
	}
	report(vmpod.ScriptRunning, "")
	return m.enable(firstStartUnit, firstStart, "multi-user.target")
}

// ReportFirstStart writes the result of the first-start unit to the console. systemd passes the result in environment
// variables.
func ReportFirstStart(ctx context.Context) error {
	report := vmpod.FormatReport(vmpod.ScriptSucceeded, "")
	if result := os.Getenv("SERVICE_RESULT"); result != "success" {
		detail := cmp.Or(map[string]string{"exit-code": "exit code", "core-dump": "signal"}[result], result) + " " + os.Getenv("EXIT_STATUS")
		report = vmpod.FormatReport(vmpod.ScriptFailed, strings.TrimSuffix(detail+": "+lastOutput(ctx), ": "))
	}
	console, err := os.OpenFile("/dev/console", os.O_WRONLY|unix.O_NOCTTY, 0)
	if err != nil {
		return err
	}
	_, err = console.WriteString(report)
	return errors.Join(err, console.Close())
}

// lastOutput returns the last line that the first-start script has printed since the boot, or "" if the journal has none.
func lastOutput(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_ = exec.CommandContext(ctx, "journalctl", "--sync").Run()
	var boot unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &boot)
	// All boots of a VM on one node have the node's boot ID, so --boot cannot select the current boot.
	since := fmt.Sprintf("--since=@%d", time.Now().Unix()-boot.Sec)
	line, _ := exec.CommandContext(ctx, "journalctl", since, "--identifier="+filepath.Base(firstStartScript),
		"--reverse", "--lines=1", "--output=cat", "--quiet").Output()
	return strings.TrimSpace(string(line[:min(len(line), 500)]))
}
