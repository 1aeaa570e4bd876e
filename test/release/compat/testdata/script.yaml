# Ordinary uses of the HTTP API and the CLI, on one simulated node with 16 CPUs. The type step describes the fields.

# Identity and the empty cluster
- do: muster-local kubectl apply -f -
  body: "{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: research}, spec: {weight: 2, capability: {cpu: 8}}}"
- {do: GET /v1/queues, until: research}
- {do: GET /v1/jobs, until: items}
- {do: GET /v1/jobs, header: {Authorization: Bearer wrong}}
- {do: GET /v1/me}
- {do: GET /v1/nodes, until: pods}
- {do: GET /v1/templates}
- {do: GET /v1/notebook-profiles}
- {do: GET /v1/usage}
- {do: muster queues -o json, until: research}
- {do: muster top -o json}
- {do: muster nodes}
- {do: muster jobs -o json}
- {do: muster whatif 4 --cpus 1 -o json}
- {do: muster whatif 40 --cpus 1 -o json}
- {do: muster whatif 12 --cpus 1 --queue research}

# Mistakes
- {do: GET /v1/jobs/00000000-0000-0000-0000-000000000000}
- {do: "GET /v1/jobs?state=Sleeping"}
- {do: POST /v1/jobs, body: '{"apiVersion": "v1", "kind": "ConfigMap"}'}
- {do: POST /v1/jobs, body: '{"apiVersion": "batch/v1", "kind": "Job", "spec": {"paralelism": 2}}'}
- {do: muster status missing}
- {do: muster explain missing}
- {do: muster logs missing}
- {do: muster kill missing}
- {do: muster jobs --no-such-flag}
- {do: muster submit tf -f missing.yaml}

# The life of a Job
- do: POST /v1/jobs?dryRun=All
  until: forecast
  body: &job >
    {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "hello"}, "spec": {"parallelism": 2, "completions": 2,
    "template": {"spec": {"restartPolicy": "Never",
    "containers": [{"name": "main", "image": "busybox", "resources": {"requests": {"cpu": "1", "memory": "1g"}}}]}}}}
- {do: "POST /v1/jobs?dryRun=All&array=5&timeLimit=2h&maxWait=10m&infrastructureRetries=3", body: *job, until: forecast}
- {do: "POST /v1/jobs?dryRun=All&after=missing", body: *job, until: forecast}
- {do: POST /v1/jobs, body: *job, header: {Idempotency-Key: k1}, save: JOB, vary: [forecast]}
- {do: muster-local kubectl wait job/hello --for=jsonpath=.status.ready=2 --timeout=2m}
- {do: "GET /v1/jobs?name=hello", until: '"state":"Running"'}
- {do: POST /v1/jobs, body: *job, header: {Idempotency-Key: k1}}
- {do: POST /v1/jobs, body: *job}
- {do: GET /v1/jobs/$JOB, until: Running}
- {do: GET /v1/jobs/$JOB/explain, until: Running, vary: [pod]}
- {do: GET /v1/jobs/$JOB/progress, until: pods}
- {do: "GET /v1/jobs?state=Running&kind=Job&since=2h", until: hello}
- {do: muster status job/hello}
- {do: "POST /v1/jobs/$JOB:retry"}
- {do: "POST /v1/jobs/$JOB:suspend"}
- {do: muster-local kubectl wait job/hello --for=condition=Suspended --timeout=2m}
- {do: muster-local kubectl get pods, until: No resources}
- {do: PATCH /v1/jobs/$JOB, body: '{"queue": "research"}'}
- do: "POST /v1/jobs/$JOB:resume"
  vary: [reason, cause]
  superseded: {fb5af9b1: "It returned the state Suspended for the resumed job. 4b7bad1f returns Queued."}
- {do: muster-local kubectl wait job/hello --for=jsonpath=.status.ready=2 --timeout=2m}
- {do: "GET /v1/jobs?queue=research", until: '"state":"Running"'}
- {do: "POST /v1/jobs/$JOB:cancel"}
- {do: muster-local kubectl get pods, until: No resources}
- {do: "GET /v1/jobs?name=hello", until: Cancel}
- {do: "POST /v1/jobs/$JOB:cancel"}
- {do: "POST /v1/jobs/$JOB:retry", save: RETRY, vary: [name, forecast]}
- {do: muster-local kubectl get pods, until: Running}
- {do: DELETE /v1/jobs/$RETRY}
- {do: DELETE /v1/jobs/$JOB}
- {do: GET /v1/jobs, until: "[]"}
- {do: DELETE /v1/jobs/$JOB}
- {do: "GET /v1/jobs/$JOB?gone=true", until: hello}

# TFJobs and Spark applications with a kubeconfig
- do: muster submit tf -f -
  body: &tf |
    apiVersion: kubeflow.org/v1
    kind: TFJob
    metadata: {name: train}
    spec:
      tfReplicaSpecs:
        Worker:
          replicas: 2
          template: {spec: {containers: [{name: tensorflow, image: train, resources: {requests: {cpu: 1}}}]}}
- {do: muster submit tf -f -, body: *tf}
- {do: muster jobs, until: 2/2}
- {do: muster jobs -o json, until: Running}
- {do: muster explain tf/train -o json, until: Running}
- {do: muster status train}
- {do: muster suspend train}
- {do: muster resume train}
- {do: muster kill train}
- do: muster submit tf --wait -f -
  body: |
    apiVersion: kubeflow.org/v1
    kind: TFJob
    metadata: {name: short}
    spec:
      tfReplicaSpecs:
        Worker:
          template: {metadata: {annotations: {muster.sh/simulated-duration: 1s}}, spec: {containers: [{name: tensorflow, image: train}]}}
- {do: muster suspend short}
- {do: muster kill short}
- {do: muster-local kubectl get pods, until: No resources}
- do: "muster submit spark --dry-run --image spark:4.0.4 --name pi --executor-memory 2g --conf spark.sql.shuffle.partitions=8 local:///pi.py 10 | muster-local kubectl create --dry-run=client -o json -f -"
  superseded: {fb5af9b1: "It set restartPolicy.type to Never. 4b7bad1f leaves it empty, so that a job runs again after its node reboots."}
- {do: "muster submit spark --image spark:4.0.4 --name big --num-executors 40 local:///pi.py"}
- {do: muster explain big -o json, until: TooBig, vary: [name, alternatives]}
- {do: muster status big}
- {do: muster kill big}
- {do: "muster submit spark --image spark:4.0.4 --name late --num-executors 40 --max-wait 1s --wait local:///pi.py"}
- {do: muster kill late}

# Services, notebooks and VMs with a kubeconfig
- {do: "muster service deploy shop --image shop:1 --port 8080 --wait"}
- {do: muster service rollback shop}
- {do: "muster service deploy shop --image shop:2 --env MODE=fast --replicas 2 --wait"}
- {do: muster service list}
- {do: muster service status shop}
- {do: muster service promote shop}
- {do: muster service abort shop}
- {do: muster service rollback shop --to 1 --wait}
- {do: muster service delete shop}
- {do: muster notebook create lab --image lab --cpu 1 --memory 1Gi}
- {do: muster notebook list}
- {do: muster notebook stop lab}
- {do: muster notebook start lab}
- {do: muster notebook delete lab --home}
- {do: muster vm create box --image machine --cpu 1 --memory 1Gi}
- {do: muster vm list}
- {do: muster vm resize box --cpu 2}
- {do: muster vm stop box}
- {do: muster vm delete box --disk}

# Notebooks, services and VMs over HTTP
- {do: POST /v1/notebooks, body: '{"name": "web", "image": "lab"}', save: NOTEBOOK}
- {do: GET /v1/notebooks/$NOTEBOOK, until: '"web"', vary: &starting [state, reason, cause, message, home]}
- do: "POST /v1/notebooks/$NOTEBOOK:stop"
  # A notebook that is stopped before its first start has no home.
  given: muster-local kubectl wait notebooks.muster.sh/web --for=jsonpath=.status.claimName=web-home --timeout=2m
  vary: *starting
- {do: GET /v1/notebooks, until: '"Stopped"'}
- {do: "DELETE /v1/notebooks/$NOTEBOOK?home=true"}
- {do: POST /v1/services, body: '{"name": "orders", "image": "orders:1", "ports": ["80"], "memory": "512Mi"}', since: 4b7bad1f}
- {do: muster-local kubectl wait microservice/orders --for=condition=UpToDate --timeout=2m, since: 4b7bad1f}
- {do: GET /v1/services/default.orders/versions, until: "orders:1", since: 4b7bad1f}
- {do: PATCH /v1/services/default.orders, body: '{"replicas": 3}', vary: [state, ready], since: 4b7bad1f}
- {do: DELETE /v1/services/default.orders, since: 4b7bad1f}
- do: POST /v1/vms
  body: '{"name": "desk", "image": "machine"}'
  since: 4b7bad1f
  # Without the quota, the next result depends on whether the operator has already created the disk.
  given: |
    set -e
    muster-local kubectl create quota no-disks --hard=persistentvolumeclaims=0
    muster-local kubectl patch quota no-disks --subresource=status --type=merge \
      -p '{"status": {"hard": {"persistentvolumeclaims": "0"}, "used": {"persistentvolumeclaims": "0"}}}'
    claim='{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: probe}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}'
    muster-local kubectl create --dry-run=client -f - <<<"$claim"
    while muster-local kubectl create --dry-run=server -f - <<<"$claim"; do :; done
- {do: DELETE /v1/vms/default.desk, since: 4b7bad1f}
- {do: GET /v1/namespaces, since: 4b7bad1f}

# Livy
- do: POST /livy/batches
  body: '{"name": "batch", "file": "local:///pi.py", "numExecutors": 40, "conf": {"spark.kubernetes.container.image": "spark:4.0.4"}}'
  save: BATCH
  vary: [id, log]
- {do: GET /livy/batches/$BATCH/state, until: starting, vary: [id]}
- {do: DELETE /livy/batches/$BATCH}
- {do: GET /livy/sessions}

# The CLI after signing in
- {do: GET /v1/jobs, until: "[]"}
- {do: muster login $URL --token-stdin, body: wrong}
- {do: muster login $URL --token-stdin, body: $TOKEN}
- {do: muster submit tf -f -, body: *tf}
- {do: muster jobs, until: 2/2}
- {do: muster jobs -o json, until: Running}
- {do: muster status train}
- {do: muster status missing}
- {do: muster usage --by queue -o csv}
- {do: muster kill train}
- {do: muster logout}

# Uploads
- {do: PUT /v1/artifacts/unused.py, body: print(0)}
- {do: "PUT /v1/artifacts/etl.py?sha256=0000000000000000000000000000000000000000000000000000000000000000", body: print(1)}
- {do: PUT /v1/artifacts/etl.py, body: print(1), save: FILE}
- {do: DELETE /v1/artifacts/unused.py}
- {do: DELETE /v1/artifacts/unused.py}
- {do: GET /v1/artifacts}
- {do: "muster submit spark --image spark:4.0.4 --name etl --num-executors 40 $FILE"}
- {do: "GET /v1/jobs?name=etl", until: CannotStart}
- do: DELETE /v1/artifacts/etl.py
  superseded: {fb5af9b1: "It deleted a file that a waiting job needs. 4b7bad1f returns 409, and scripts may rely on that protection."}
