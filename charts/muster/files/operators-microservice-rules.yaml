# Additional permissions of muster-operators if the Microservice controller is enabled.

# The controller watches Microservices, and sets the replica count of a Microservice that has an autoscaler.
- apiGroups: [muster.sh]
  resources: [microservices]
  verbs: [get, list, watch, patch]
- apiGroups: [muster.sh]
  resources: [microservices/status]
  verbs: [update]
# Needed to set owner references if the API server enforces permissions for them.
- apiGroups: [muster.sh]
  resources: [microservices/finalizers]
  verbs: [update]

# The objects that make up a Microservice.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [gateway.networking.k8s.io]
  resources: [httproutes]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services]
  verbs: [patch]
# The revisions of a Microservice, for rollbacks.
- apiGroups: [apps]
  resources: [controllerrevisions]
  verbs: [get, list, watch, create, delete]
