# Additional permissions of muster-scheduler if image pre-pull is enabled.

# The scheduler publishes the images that nodes will need. It does not create the pods that pull them.
- apiGroups: [muster.sh]
  resources: [imagepulls]
  verbs: [list, create, update, delete]
