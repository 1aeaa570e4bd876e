package main

import (
	"context"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/server/v3/etcdmain"
	"k8s.io/component-base/cli"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	manager "k8s.io/kubernetes/cmd/kube-controller-manager/app"
	proxy "k8s.io/kubernetes/cmd/kube-proxy/app"
	scheduler "k8s.io/kubernetes/cmd/kube-scheduler/app"
	kubelet "k8s.io/kubernetes/cmd/kubelet/app"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/node"

	_ "k8s.io/component-base/metrics/prometheus/clientgo" // metrics of client-go in every program
	_ "k8s.io/component-base/metrics/prometheus/version"  // the kubernetes_build_info metric

	_ "muster.sh/muster/internal/dev/localcluster/kubeversion" // also where go install has built this
)

// programs maps each cluster component to its main function, which takes the arguments after the name and returns the
// exit code. Commands are constructed lazily, because several constructors change global state.
var programs = map[string]func(args []string) int{
	"etcd": func(args []string) int {
		etcdmain.Main(append([]string{"etcd"}, args...))
		return 0
	},
	"kube-apiserver":          func(args []string) int { return run(apiserver.NewAPIServerCommand(), args) },
	"kube-controller-manager": func(args []string) int { return run(manager.NewControllerManagerCommand(), args) },
	"kube-scheduler":          func(args []string) int { return run(scheduler.NewSchedulerCommand(), args) },
	node.InitCommand:          node.InitMain,
	"kubelet":                 func(args []string) int { return run(kubelet.NewKubeletCommand(context.Background()), args) },
	"kube-proxy":              func(args []string) int { return run(proxy.NewProxyCommand(), args) },
	"control-plane":           func(args []string) int { return run(newControlPlaneCommand(), args) },
	"kwok":                    func(args []string) int { return run(newKwokCommand(), args) },

	localcluster.ProvisionerComponent: func(args []string) int { return run(newProvisionerCommand(), args) },
}

func run(program *cobra.Command, args []string) int {
	program.SetArgs(args)
	return cli.Run(program)
}

// untilSignal returns a context that is cancelled on SIGINT or SIGTERM.
func untilSignal() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
}
