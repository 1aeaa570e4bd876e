# A volume that the pods of a job share. If the default StorageClass does not support ReadWriteMany, set storageClassName.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: results}
spec:
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 10Gi}}
