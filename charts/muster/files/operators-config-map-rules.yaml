# With readSparkConfigMaps, the operators read spark-defaults.conf from the ConfigMap that an application names.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
