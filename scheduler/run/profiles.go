package run

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	schedulerconfig "k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/apis/config/latest"
	"k8s.io/kubernetes/pkg/scheduler/apis/config/validation"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/names"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/plugin"
)

// kubeSchedulerConfig returns kube-scheduler's default configuration with one profile per scheduler name. In each
// profile, Muster's plugins replace the default plugins that they wrap.
func kubeSchedulerConfig(c *config.SchedulerConfiguration) (*schedulerconfig.KubeSchedulerConfiguration, error) {
	kube, err := latest.Default()
	if err != nil {
		return nil, fmt.Errorf("default configuration of kube-scheduler: %w", err)
	}
	schedulerNames := c.GangSchedulerNames()
	if c.ServeDefaultScheduler {
		schedulerNames = append(schedulerNames, corev1.DefaultSchedulerName)
	}
	stock := kube.Profiles[0]
	kube.Profiles = nil
	for _, name := range schedulerNames {
		profile, err := withGangs(*stock.DeepCopy(), name)
		if err != nil {
			return nil, err
		}
		if slices.Contains(c.GangSchedulerNames(), name) {
			ignoreLentCapacity(profile)
		}
		kube.Profiles = append(kube.Profiles, profile)
	}
	if err := validation.ValidateKubeSchedulerConfiguration(kube); err != nil {
		return nil, fmt.Errorf("configuration of kube-scheduler: %w", err)
	}
	return kube, nil
}

func withGangs(profile schedulerconfig.KubeSchedulerProfile, name string) (schedulerconfig.KubeSchedulerProfile, error) {
	profile.SchedulerName = name
	enabled := profile.Plugins.MultiPoint.Enabled
	for stock, ours := range map[string]string{
		names.DefaultBinder:     plugin.Name,
		names.DefaultPreemption: plugin.PreemptionName,
	} {
		i := slices.IndexFunc(enabled, func(p schedulerconfig.Plugin) bool { return p.Name == stock })
		if i < 0 {
			return profile, fmt.Errorf("kube-scheduler's default profile has no plugin %s", stock)
		}
		enabled[i].Name = ours
	}
	// Run Muster's PreFilter before the default plugins, so that the default plugins are skipped when Muster's plugin
	// rejects a pod early, for example because the plan for the pod's gang was withdrawn.
	profile.Plugins.PreFilter.Enabled = []schedulerconfig.Plugin{{Name: plugin.Name}}
	for i := range profile.PluginConfig {
		if profile.PluginConfig[i].Name == names.DefaultPreemption {
			profile.PluginConfig[i].Name = plugin.PreemptionName
		}
	}
	return profile, nil
}

// ignoreLentCapacity makes a profile skip the lent resources, which Nodes do not list. Every pod that requests them is a gang
// member, so the ledger checks them.
func ignoreLentCapacity(profile schedulerconfig.KubeSchedulerProfile) {
	for _, c := range profile.PluginConfig {
		if fit, isFit := c.Args.(*schedulerconfig.NodeResourcesFitArgs); isFit {
			fit.IgnoredResources = []string{resource.LentCPU, resource.LentMemory}
		}
	}
}
