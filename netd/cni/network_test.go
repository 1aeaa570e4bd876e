package cni

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/dev/socketdir"
)

func TestInvalidNetworksAreRejectedWithReason(t *testing.T) {
	for config, want := range map[string]string{
		`{"vlan": 4095}`:                           "must be from 0, for none, to 4094",
		`{"vlan": "100"}`:                          "read the network's configuration",
		`{"vlanQoS": 3}`:                           "vlanQoS requires a vlan",
		`{"vlan": 5, "vlanQoS": 8}`:                "must be from 0 to 7",
		`{"vlan": 5, "vlanProto": "802.3"}`:        "neither 802.1q nor 802.1ad",
		`{"spoofchk": "yes"}`:                      "neither on nor off",
		`{"trust": "true"}`:                        "neither on nor off",
		`{"link_state": "up"}`:                     "must be auto, enable or disable",
		`{"min_tx_rate": 200, "max_tx_rate": 100}`: "more than max_tx_rate",
		`{"mac": "01:00:00:00:00:01"}`:             "not a unicast MAC address",
		`{"vlan_trunk": "2,4-9"}`:                  "vlan_trunk is not supported",
		`{"kubeletDir": "kubelet"}`:                "use an absolute path",
	} {
		if _, err := parseNetwork([]byte(config), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", config, err, want)
		}
	}
}

func TestPodMACTakesPrecedence(t *testing.T) {
	const config = `{"mac": "02:00:00:00:00:01"}`
	n, err := parseNetwork([]byte(config), "IgnoreUnknown=1;MAC=02:00:00:00:00:02;K8S_POD_NAME=a")
	if err != nil || n.MAC != "02:00:00:00:00:02" {
		t.Errorf("it is %s: %v", n.MAC, err)
	}
}

func TestOmittedSettingsAreUnchanged(t *testing.T) {
	was := Settings{MAC: "02:00:00:00:00:01", VLAN: 7, QoS: 3, Outer: true, SpoofCheck: true, MaxRate: 100}
	for config, change := range map[string]func(*Settings){
		`{}`:                        func(*Settings) {},
		`{"trust": "on"}`:           func(s *Settings) { s.Trust = true },
		`{"vlan": 0}`:               func(s *Settings) { s.VLAN, s.QoS, s.Outer = 0, 0, false },
		`{"vlan": 9}`:               func(s *Settings) { s.VLAN, s.QoS, s.Outer = 9, 0, false },
		`{"vlan": 9, "vlanQoS": 1}`: func(s *Settings) { s.VLAN, s.QoS, s.Outer = 9, 1, false },
	} {
		n, err := parseNetwork([]byte(config), "")
		must(t, err)
		want := was
		change(&want)
		if got := n.wants(was); got != want {
			t.Errorf("%s: got %+v, want %+v", config, got, want)
		}
	}
}

// balancer starts a fake irqbalance, which accepts only messages with credentials.
func balancer(t *testing.T, root string, list []string) func() []string {
	t.Helper()
	folder := filepath.Join(root, "run/irqbalance")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	on, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(folder, "irqbalance7.sock"), Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	raw, err := on.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_PASSCRED, 1) })
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = on.Close() })
	answered := make(chan []string, 1)
	answered <- list
	go func() {
		for {
			connection, err := on.AcceptUnix()
			if err != nil {
				return
			}
			message, proof := make([]byte, 499), make([]byte, 64)
			n, m, _, _, _ := connection.ReadMsgUnix(message, proof)
			text, now := string(message[:n]), <-answered
			switch numbers, sets := strings.CutPrefix(text, "settings ban irqs "); {
			case m == 0: // no credentials
			case sets && numbers == "NONE":
				now = nil
			case sets:
				now = strings.Fields(numbers)
			case text == "setup":
				reply := "SLEEP 10 "
				for _, irq := range now {
					reply += "IRQ " + irq + " LOAD 0 DIFF 0 CLASS 0 "
				}
				_, _ = connection.Write([]byte(reply + "BANNED 00000000"))
			}
			answered <- now
			_ = connection.Close()
		}
	}()
	return func() []string {
		now := <-answered
		answered <- now
		return now
	}
}

func TestIrqbalanceLeavesInterruptsOfPodsAlone(t *testing.T) {
	root := socketdir.New(t)
	knows := balancer(t, root, []string{"9", "45"})
	added := updateBans(root, []string{"45", "46"}, nil)
	if got := knows(); !slices.Equal(got, []string{"9", "45", "46"}) || !slices.Equal(added, []string{"46"}) {
		t.Errorf("it leaves %v alone, of which %v are new", got, added)
	}
	updateBans(root, nil, added)
	if got := knows(); !slices.Equal(got, []string{"9", "45"}) {
		t.Errorf("afterwards it leaves %v alone", got)
	}
	if added := updateBans(t.TempDir(), []string{"1"}, nil); len(added) > 0 {
		t.Errorf("without irqbalance, %v were banned", added)
	}
}

func TestAnotherProgramCalledSriovStays(t *testing.T) {
	for _, there := range []bool{false, true} {
		folder := t.TempDir()
		other := filepath.Join(folder, otherName)
		if there {
			if err := os.WriteFile(other, []byte("theirs"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		for _, version := range []string{"ours", "newer"} {
			if err := installIn(folder, []byte(version)); err != nil {
				t.Fatal(err)
			}
			want := map[bool]string{true: "theirs", false: version}[there]
			if got, err := os.ReadFile(other); string(got) != want || err != nil {
				t.Errorf("%s is %s: %v", otherName, got, err)
			}
		}
	}
}
