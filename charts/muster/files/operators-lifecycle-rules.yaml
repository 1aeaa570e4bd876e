# Additional permissions of muster-operators if the lifecycle controller is enabled.

# The controller watches Jobs, because other jobs can depend on them. It suspends a Job that waits for a dependency, and
# sets the deadline of a Job that has a time limit.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, patch]
# Jobs can depend on a CronJob. A cancelled run is ended if it would block the later runs of its CronJob.
# An annotation on a schedule records its manual runs and retries.
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get, list, watch, patch]
- apiGroups: [sparkoperator.k8s.io]
  resources: [scheduledsparkapplications]
  verbs: [patch]
# Jobs that other operators run are suspended while they wait, and cancelled when they exceed a limit.
# generated for external: verbs: [get, list, watch, patch]
- {apiGroups: [jobset.x-k8s.io], resources: [jobsets], verbs: [get, list, watch, patch]}
- {apiGroups: [kubeflow.org], resources: [pytorchjobs], verbs: [get, list, watch, patch]}
- {apiGroups: [ray.io], resources: [rayjobs], verbs: [get, list, watch, patch]}
- {apiGroups: [trainer.kubeflow.org], resources: [trainjobs], verbs: [get, list, watch, patch]}
# end
# A Job that retries the failed indexes of another Job starts with the remaining indexes already in its status.
- apiGroups: [batch]
  resources: [jobs/status]
  verbs: [patch]
# A workload with idle GPUs is suspended only if the scheduler reports that another gang waits for them.
- apiGroups: [visibility.muster.sh]
  resources: [gangs]
  verbs: [get]
