{{- include "muster.defaults" . -}}
{{- $logged := ternary .Values.historyServer.namespaces list .Values.historyServer.enabled }}
{{- if and .Values.operators.enabled (or .Values.operators.sparkDefaults $logged) }}
# The CLI and the operators find the cluster's defaults in kube-public, without knowing Muster's namespace.
apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-spark-defaults
  namespace: kube-public
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
data:
  spark-defaults.conf: |
    {{- range $key, $value := .Values.operators.sparkDefaults }}
    {{ $key }}={{ ternary (toString $value) (toJson $value) (kindIs "string" $value) | replace "\\" "\\\\" | replace "\n" "\\n" }}
    {{- end }}
  {{- range $logged }}
  {{ . }}.spark-defaults.conf: |
    spark.eventLog.enabled=true
    spark.eventLog.dir={{ replace "NAMESPACE" . $.Values.historyServer.logDirectory }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: muster-spark-defaults
  namespace: kube-public
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [muster-spark-defaults]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: muster-spark-defaults
  namespace: kube-public
  labels: {{- include "muster.operatorsLabels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-spark-defaults}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}
{{- end }}
