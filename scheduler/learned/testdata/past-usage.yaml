apiVersion: v1
kind: ConfigMap
metadata:
  name: muster-scheduler-runtimes
  namespace: muster
  labels: {app.kubernetes.io/managed-by: muster}
binaryData:
  runs.json.gz: H4sIAAAAAAAA/5SQMWozMRCF+/8UP6+Ww+w6XoLAVYq0KZImYYtBO7EFklZZSQGz6Bw5UC4WFDBpTMDtvJlvHt8KztDoaUsb6jbUPXW9JtJEL1BYSkjQrysCe0mRjUAjC3socIzOGs52DtAI9nDM7gSFdOTY1m6/Pk0s+1799+Ln5bS/e7AtFjOHqVEHIjUMNFZ1Hf8i4L1IaceTvHFx+doe21/S5WBUiJzyj4zzr3PRPwTyhyx8EOgVJhbobkd00++qQkkytbG3ztn7x2fonohqHeu/7wAAAP//cVA105QBAAA=
