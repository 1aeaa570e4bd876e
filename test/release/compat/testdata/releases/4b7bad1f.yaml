- code: 0
  do: muster-local kubectl apply -f -
- code: 200
  do: GET /v1/queues
  json:
    items:
    - deserved:
        cpu: 5333m
        ephemeral-storage: "366503875925"
        memory: "22906492245"
        pods: "333"
      name: default
      share: 0
      state: Open
      waiting: 0
      weight: 1
    - capability:
        cpu: "8"
      deserved:
        cpu: 10666m
        ephemeral-storage: "733007751850"
        memory: "45812984490"
        pods: "666"
      name: research
      share: 0
      state: Open
      waiting: 0
      weight: 2
    total:
      cpu: "16"
      ephemeral-storage: "1099511627776"
      memory: "68719476736"
      pods: "1000"
  type: application/json
- code: 200
  do: GET /v1/jobs
  json:
    items: []
  type: application/json
- code: 401
  do: GET /v1/jobs
  json:
    detail: 'Send the header "Authorization: Bearer TOKEN" with a Kubernetes token,
      for example from "kubectl create token NAME".'
    status: 401
    title: the cluster rejected the token
  type: application/problem+json
- code: 200
  do: GET /v1/me
  json:
    everywhere: true
    groups:
    - system:serviceaccounts
    - system:serviceaccounts:default
    - system:authenticated
    knownBy: cluster
    name: system:serviceaccount:default:local-user
    namespace: default
    namespaces:
    - default
    - kube-node-lease
    - kube-public
    - kube-system
  type: application/json
- code: 200
  do: GET /v1/nodes
  json:
    items:
    - allocatable:
        cpu: "16"
        ephemeral-storage: "1099511627776"
        memory: "68719476736"
        pods: "1000"
      free:
        cpu: "16"
        ephemeral-storage: "1099511627776"
        memory: "68719476736"
        pods: "1000"
      name: sim-00000
      state: Ready
  type: application/json
- code: 200
  do: GET /v1/templates
  json:
    items: []
  type: application/json
- code: 200
  do: GET /v1/notebook-profiles
  json:
    items: []
  type: application/json
- code: 200
  do: GET /v1/usage
  json:
    by: namespace
    items: []
    since: "2026-12-01T00:00:00Z"
    until: "2026-12-30T13:45:09.028229729Z"
  type: application/json
- code: 0
  do: muster queues -o json
  json:
  - deserved:
      cpu: 5333m
      ephemeral-storage: "366503875925"
      memory: "22906492245"
      pods: "333"
    name: default
    share: 0
    state: Open
    waiting: 0
    weight: 1
  - capability:
      cpu: "8"
    deserved:
      cpu: 10666m
      ephemeral-storage: "733007751850"
      memory: "45812984490"
      pods: "666"
    name: research
    share: 0
    state: Open
    waiting: 0
    weight: 2
- code: 0
  do: muster top -o json
  json:
  - deserved:
      cpu: 5333m
      ephemeral-storage: "366503875925"
      memory: "22906492245"
      pods: "333"
    name: default
    share: 0
    state: Open
    waiting: 0
    weight: 1
  - capability:
      cpu: "8"
    deserved:
      cpu: 10666m
      ephemeral-storage: "733007751850"
      memory: "45812984490"
      pods: "666"
    name: research
    share: 0
    state: Open
    waiting: 0
    weight: 2
- code: 0
  do: muster nodes
- code: 0
  do: muster jobs -o json
  json:
    apiVersion: v1
    items: []
    kind: List
    metadata: {}
- code: 0
  do: muster whatif 4 --cpus 1 -o json
  json:
    ahead: 0
    nodes: 1
    placings:
    - count: 4
      node: sim-00000
      role: worker
    queue: default
    starts: true
- code: 0
  do: muster whatif 40 --cpus 1 -o json
  json:
    ahead: 0
    queue: default
    starts: false
    verdict:
      cause: NeverFits
      code: TooBig
      cure: Ask for fewer or smaller pods, or add nodes.
      evidence:
      - 16 fit.
      - 'Checked 1 node: 1 not enough CPU.'
      message: 'can''t start: 40 workers with 1 CPU each don''t fit, even on empty
        nodes. 16 fit. Checked 1 node: 1 not enough CPU. Ask for fewer or smaller
        pods, or add nodes.'
      missing:
        cpu: "24"
      needsAction: true
      nodes: 1
      placed: 16
      role: worker
      ruledOut:
      - constraint: resource/cpu
        nodes: 1
        reason: not enough CPU
      summary: 'can''t start: 40 workers with 1 CPU each don''t fit, even on empty
        nodes'
      wanted: 40
- code: 0
  do: muster whatif 12 --cpus 1 --queue research
- code: 404
  do: GET /v1/jobs/00000000-0000-0000-0000-000000000000
  json:
    detail: GET /v1/jobs lists the jobs. Add ?gone=true to include deleted jobs.
    status: 404
    title: the job does not exist, or you do not have permission to see it
  type: application/problem+json
- code: 422
  do: GET /v1/jobs?state=Sleeping
  json:
    detail: Correct the invalid fields. The page /docs of the server describes each
      request.
    errors:
    - location: query.state[0]
      message: expected value to be one of "Queued, Running, Suspended, Succeeded,
        Failed, Cancelled, Scheduled"
    status: 422
    title: 'the request is not valid: query.state[0] expected value to be one of "Queued,
      Running, Suspended, Succeeded, Failed, Cancelled, Scheduled"'
  type: application/problem+json
- code: 400
  do: POST /v1/jobs
  json:
    detail: Send one of SparkApplication, TFJob, Job, PyTorchJob, RayJob, JobSet,
      ScheduledSparkApplication, CronJob.
    status: 400
    title: a ConfigMap is not a job
  type: application/problem+json
- code: 400
  do: POST /v1/jobs
  json:
    detail: Correct the manifest. A field may be misspelled or at the wrong level.
    status: 400
    title: 'Job: unknown field "spec.paralelism"'
  type: application/problem+json
- code: 1
  do: muster status missing
- code: 1
  do: muster explain missing
- code: 1
  do: muster logs missing
- code: 1
  do: muster kill missing
- code: 1
  do: muster jobs --no-such-flag
- code: 1
  do: muster submit tf -f missing.yaml
- code: 200
  do: POST /v1/jobs?dryRun=All
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    cause: Starting
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    forecast:
      nodes: 1
      queue: default
      start: now
      starts: true
    kind: Job
    name: hello
    namespace: default
    pods: 2
    reason: Starting
    requests:
      cpu: "2"
      memory: 2Gi
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 200
  do: POST /v1/jobs?dryRun=All&array=5&timeLimit=2h&maxWait=10m&infrastructureRetries=3
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    cause: Starting
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    forecast:
      nodes: 1
      queue: default
      start: now
      starts: true
    indexes:
      failed: 0
      running: 0
      succeeded: 0
      total: 5
      waiting: 5
    kind: Job
    name: hello
    namespace: default
    pods: 2
    reason: Starting
    requests:
      cpu: "2"
      memory: 2Gi
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 200
  do: POST /v1/jobs?dryRun=All&after=missing
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    cause: WaitingForDependencies
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    forecast:
      nodes: 1
      queue: default
      start: now
      starts: true
    kind: Job
    message: 'waiting for other jobs: missing'
    name: hello
    namespace: default
    pods: 2
    reason: WaitingForOthers
    requests:
      cpu: "2"
      memory: 2Gi
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 201
  do: POST /v1/jobs
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    cause: Starting
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    forecast:
      nodes: 1
      queue: default
      start: now
      starts: true
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    name: hello
    namespace: default
    pods: 2
    reason: Starting
    requests:
      cpu: "2"
      memory: 2Gi
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 0
  do: muster-local kubectl wait job/hello --for=jsonpath=.status.ready=2 --timeout=2m
- code: 200
  do: GET /v1/jobs?name=hello
  json:
    items:
    - actions:
      - changeQueue
      - reshape
      - retry
      - suspend
      created: "2026-12-30T13:45:12Z"
      effectiveQueue: default
      id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
      kind: Job
      name: hello
      namespace: default
      pods: 2
      requests:
        cpu: "2"
        memory: 2Gi
      started: "2026-12-30T13:45:12Z"
      state: Running
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 201
  do: POST /v1/jobs
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    name: hello
    namespace: default
    podStatuses:
    - name: hello-22qxj
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-22qxj
    - name: hello-qh5d2
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-qh5d2
    pods: 2
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:12Z"
    state: Running
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 409
  do: POST /v1/jobs
  json:
    detail: Choose another name, or wait until the job ends or cancel it, and then
      add --replace (?replace=true in the HTTP API).
    errors:
    - location: body.metadata.name
      message: 'Job hello already exists in namespace default: it has not ended (Running),
        and its ID is fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a'
    status: 409
    title: 'Job hello already exists in namespace default: it has not ended (Running),
      and its ID is fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a'
  type: application/problem+json
- code: 200
  do: GET /v1/jobs/$JOB
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    changes:
    - at: "2026-12-30T13:45:12.658Z"
      change: submit-job
      user: system:serviceaccount:default:local-user
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    history:
    - reason: Starting
      since: "2026-12-30T13:45:12Z"
      state: Queued
    - since: "2026-12-30T13:45:13.121Z"
      state: Running
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    name: hello
    namespace: default
    podStatuses:
    - name: hello-22qxj
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-22qxj
    - name: hello-qh5d2
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-qh5d2
    pods: 2
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:12Z"
    state: Running
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: GET /v1/jobs/$JOB/explain
  json:
    bound: 2
    created: "2026-12-30T13:45:12Z"
    kind: job
    minimum: 2
    name: hello/fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    namespace: default
    owner:
      apiVersion: batch/v1
      kind: Job
      name: hello
    phase: Started
    queue: default
    slots:
    - node: sim-00000
      pod: hello-22qxj
      request:
        cpu: "1"
        memory: "1073741824"
        pods: "1"
      role: default
    - node: sim-00000
      pod: hello-qh5d2
      request:
        cpu: "1"
        memory: "1073741824"
        pods: "1"
      role: default
    verdict:
      code: Running
      message: running
      since: "2026-12-30T13:45:12.911030185Z"
      summary: running
    workload:
      needsAction: false
      state: Running
  type: application/json
- code: 200
  do: GET /v1/jobs/$JOB/progress
  json:
    pods:
      done: 0
      failed: 0
      total: 2
  type: application/json
- code: 200
  do: GET /v1/jobs?state=Running&kind=Job&since=2h
  json:
    items:
    - actions:
      - changeQueue
      - reshape
      - retry
      - suspend
      created: "2026-12-30T13:45:12Z"
      effectiveQueue: default
      id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
      kind: Job
      name: hello
      namespace: default
      pods: 2
      requests:
        cpu: "2"
        memory: 2Gi
      started: "2026-12-30T13:45:12Z"
      state: Running
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster status job/hello
- code: 409
  do: POST /v1/jobs/$JOB:retry
  json:
    detail: Only a job that has ended can be retried. POST …:run starts a schedule.
    status: 409
    title: 'the job has not ended: it is Running; wait until the job ends, or cancel
      it first'
  type: application/problem+json
- code: 200
  do: POST /v1/jobs/$JOB:suspend
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: default
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    name: hello
    namespace: default
    podStatuses:
    - name: hello-22qxj
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-22qxj
    - name: hello-qh5d2
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-qh5d2
    pods: 2
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:12Z"
    state: Running
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl wait job/hello --for=condition=Suspended --timeout=2m
- code: 0
  do: muster-local kubectl get pods
- code: 200
  do: PATCH /v1/jobs/$JOB
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: research
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    name: hello
    namespace: default
    pods: 2
    queue: research
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:12Z"
    state: Suspended
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/jobs/$JOB:resume
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    cause: Starting
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: research
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    name: hello
    namespace: default
    pods: 2
    queue: research
    reason: Starting
    requests:
      cpu: "2"
      memory: 2Gi
    state: Queued
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl wait job/hello --for=jsonpath=.status.ready=2 --timeout=2m
- code: 200
  do: GET /v1/jobs?queue=research
  json:
    items:
    - actions:
      - changeQueue
      - reshape
      - retry
      - suspend
      created: "2026-12-30T13:45:12Z"
      effectiveQueue: research
      id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
      kind: Job
      name: hello
      namespace: default
      pods: 2
      queue: research
      requests:
        cpu: "2"
        memory: 2Gi
      started: "2026-12-30T13:45:15Z"
      state: Running
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/jobs/$JOB:cancel
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: research
    finished: "2026-12-30T13:45:16Z"
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:45:16Z
    name: hello
    namespace: default
    podStatuses:
    - name: hello-fq56f
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-fq56f
    - name: hello-jgcx6
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-jgcx6
    pods: 2
    queue: research
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:15Z"
    state: Cancelled
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl get pods
- code: 200
  do: GET /v1/jobs?name=hello
  json:
    items:
    - actions:
      - changeQueue
      - reshape
      - retry
      - suspend
      created: "2026-12-30T13:45:12Z"
      effectiveQueue: research
      finished: "2026-12-30T13:45:16Z"
      id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
      kind: Job
      message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:45:16Z
      name: hello
      namespace: default
      pods: 2
      queue: research
      requests:
        cpu: "2"
        memory: 2Gi
      started: "2026-12-30T13:45:15Z"
      state: Cancelled
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/jobs/$JOB:cancel
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    created: "2026-12-30T13:45:12Z"
    effectiveQueue: research
    finished: "2026-12-30T13:45:16Z"
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:45:16Z
    name: hello
    namespace: default
    pods: 2
    queue: research
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:15Z"
    state: Cancelled
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 201
  do: POST /v1/jobs/$JOB:retry
  json:
    actions:
    - changeQueue
    - reshape
    - retry
    - suspend
    cause: Starting
    created: "2026-12-30T13:45:16Z"
    effectiveQueue: research
    forecast:
      nodes: 1
      queue: research
      start: now
      starts: true
    id: 72980273-e990-413e-8213-fee1ac26714d
    kind: Job
    name: hello-retry-llnk58pg4hvp
    namespace: default
    pods: 2
    queue: research
    reason: Starting
    requests:
      cpu: "2"
      memory: 2Gi
    retryOf: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    state: Queued
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl get pods
- code: 204
  do: DELETE /v1/jobs/$RETRY
- code: 204
  do: DELETE /v1/jobs/$JOB
- code: 200
  do: GET /v1/jobs
  json:
    items: []
  type: application/json
- code: 404
  do: DELETE /v1/jobs/$JOB
  json:
    detail: GET /v1/jobs lists the jobs. Add ?gone=true to include deleted jobs.
    status: 404
    title: the job does not exist, or you do not have permission to see it
  type: application/problem+json
- code: 200
  do: GET /v1/jobs/$JOB?gone=true
  json:
    changes:
    - at: "2026-12-30T13:45:12.658Z"
      change: submit-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:45:14.16Z"
      change: suspend-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:45:15.56Z"
      change: change-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:45:15.58Z"
      change: resume-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:45:16.324Z"
      change: cancel-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:45:16.799Z"
      change: cancel-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:45:17.691Z"
      change: delete-job
      user: system:serviceaccount:default:local-user
    created: "2026-12-30T13:45:12Z"
    deleted: "2026-12-30T13:45:17.734Z"
    effectiveQueue: research
    finished: "2026-12-30T13:45:16Z"
    history:
    - reason: Starting
      since: "2026-12-30T13:45:12Z"
      state: Queued
    - since: "2026-12-30T13:45:13.121Z"
      state: Running
    - since: "2026-12-30T13:45:14.295Z"
      state: Suspended
    - reason: Starting
      since: "2026-12-30T13:45:15.596Z"
      state: Queued
    - since: "2026-12-30T13:45:15.68Z"
      state: Running
    - message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:45:16Z
      since: "2026-12-30T13:45:16Z"
      state: Cancelled
    id: fc89ead8-fb4e-46d3-82b4-4e97f8c07e0a
    kind: Job
    message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:45:16Z
    name: hello
    namespace: default
    pods: 2
    queue: research
    requests:
      cpu: "2"
      memory: 2Gi
    started: "2026-12-30T13:45:15Z"
    state: Cancelled
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster submit tf -f -
- code: 1
  do: muster submit tf -f -
- code: 0
  do: muster jobs
- code: 0
  do: muster jobs -o json
  json:
    apiVersion: v1
    items:
    - apiVersion: kubeflow.org/v1
      kind: TFJob
      metadata:
        creationTimestamp: "2026-12-30T13:45:18Z"
        generation: 1
        managedFields:
        - apiVersion: kubeflow.org/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:spec:
              .: {}
              f:tfReplicaSpecs:
                .: {}
                f:Worker:
                  .: {}
                  f:replicas: {}
                  f:template:
                    .: {}
                    f:spec:
                      .: {}
                      f:containers:
                        .: {}
                        k:{"name":"tensorflow"}:
                          .: {}
                          f:image: {}
                          f:name: {}
                          f:resources:
                            .: {}
                            f:requests:
                              .: {}
                              f:cpu: {}
          manager: muster
          operation: Update
          time: "2026-12-30T13:45:18Z"
        - apiVersion: kubeflow.org/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:status:
              .: {}
              f:conditions: {}
              f:replicaStatuses:
                .: {}
                f:Worker:
                  .: {}
                  f:active: {}
              f:startTime: {}
          manager: muster-operators
          operation: Update
          subresource: status
          time: "2026-12-30T13:45:19Z"
        name: train
        namespace: default
        resourceVersion: "472"
        uid: 185cc5ac-617f-40d4-9b24-f217d3ed1884
      spec:
        runPolicy: {}
        tfReplicaSpecs:
          Worker:
            replicas: 2
            template:
              metadata: {}
              spec:
                containers:
                - image: train
                  name: tensorflow
                  resources:
                    requests:
                      cpu: "1"
      status:
        conditions:
        - lastTransitionTime: "2026-12-30T13:45:18Z"
          lastUpdateTime: "2026-12-30T13:45:18Z"
          message: TFJob train is created.
          reason: TFJobCreated
          status: "True"
          type: Created
        - lastTransitionTime: "2026-12-30T13:45:19Z"
          lastUpdateTime: "2026-12-30T13:45:19Z"
          message: TFJob default/train is running.
          reason: TFJobRunning
          status: "True"
          type: Running
        replicaStatuses:
          Worker:
            active: 2
        startTime: "2026-12-30T13:45:18Z"
    kind: List
    metadata: {}
- code: 0
  do: muster explain tf/train -o json
  json:
    bound: 2
    created: "2026-12-30T13:45:18Z"
    kind: controller
    minimum: 2
    name: train/185cc5ac-617f-40d4-9b24-f217d3ed1884
    namespace: default
    owner:
      apiVersion: kubeflow.org/v1
      kind: TFJob
      name: train
    phase: Started
    queue: default
    slots:
    - node: sim-00000
      pod: train-worker-0
      request:
        cpu: "1"
        pods: "1"
      role: default
    - node: sim-00000
      pod: train-worker-1
      request:
        cpu: "1"
        pods: "1"
      role: default
    verdict:
      code: Running
      message: running
      since: "2026-12-30T13:45:19.039751937Z"
      summary: running
    workload:
      needsAction: false
      state: Running
- code: 0
  do: muster status train
- code: 0
  do: muster suspend train
- code: 0
  do: muster resume train
- code: 0
  do: muster kill train
- code: 0
  do: muster submit tf --wait -f -
- code: 1
  do: muster suspend short
- code: 0
  do: muster kill short
- code: 0
  do: muster-local kubectl get pods
- code: 0
  do: muster submit spark --dry-run --image spark:4.0.4 --name pi --executor-memory
    2g --conf spark.sql.shuffle.partitions=8 local:///pi.py 10 | muster-local kubectl
    create --dry-run=client -o json -f -
  json:
    apiVersion: sparkoperator.k8s.io/v1beta2
    kind: SparkApplication
    metadata:
      name: pi
      namespace: default
    spec:
      arguments:
      - "10"
      deps: {}
      driver: {}
      executor:
        instances: 2
        memory: 2g
      image: spark:4.0.4
      mainApplicationFile: local:///pi.py
      mode: cluster
      restartPolicy: {}
      sparkConf:
        spark.sql.shuffle.partitions: "8"
      sparkVersion: 4.0.4
      type: Python
- code: 0
  do: muster submit spark --image spark:4.0.4 --name big --num-executors 40 local:///pi.py
- code: 0
  do: muster explain big -o json
  json:
    alternatives:
    - count: 80
      currentRequest:
        cpu: "1"
        memory: "1502609408"
        pods: "1"
      foretold:
        ahead: 0
        queue: default
        starts: false
        verdict:
          cause: NeverFits
          code: TooBig
          cure: Ask for fewer or smaller pods, or add nodes.
          evidence:
          - 30 fit.
          - 'Checked 1 node: 1 not enough CPU.'
          message: 'can''t start: 80 executors with 0.5 CPU each don''t fit, even
            on empty nodes. 30 fit. Checked 1 node: 1 not enough CPU. Ask for fewer
            or smaller pods, or add nodes.'
          missing:
            cpu: "25"
          needsAction: true
          nodes: 1
          placed: 30
          role: executor
          ruledOut:
          - constraint: resource/cpu
            nodes: 1
            reason: not enough CPU
          summary: 'can''t start: 80 executors with 0.5 CPU each don''t fit, even
            on empty nodes'
          wanted: 80
      if: 80 executors had 0.5 CPU each, instead of 40 with 1
      request:
        cpu: 500m
        memory: "751304704"
        pods: "1"
      role: executor
    - count: 160
      currentRequest:
        cpu: "1"
        memory: "1502609408"
        pods: "1"
      foretold:
        ahead: 0
        queue: default
        starts: false
        verdict:
          cause: NeverFits
          code: TooBig
          cure: Ask for fewer or smaller pods, or add nodes.
          evidence:
          - 60 fit.
          - 'Checked 1 node: 1 not enough CPU.'
          message: 'can''t start: 160 executors with 0.25 CPU each don''t fit, even
            on empty nodes. 60 fit. Checked 1 node: 1 not enough CPU. Ask for fewer
            or smaller pods, or add nodes.'
          missing:
            cpu: "25"
          needsAction: true
          nodes: 1
          placed: 60
          role: executor
          ruledOut:
          - constraint: resource/cpu
            nodes: 1
            reason: not enough CPU
          summary: 'can''t start: 160 executors with 0.25 CPU each don''t fit, even
            on empty nodes'
          wanted: 160
      if: 160 executors had 0.25 CPU each, instead of 40 with 1
      request:
        cpu: 250m
        memory: "375652352"
        pods: "1"
      role: executor
    - count: 20
      currentRequest:
        cpu: "1"
        memory: "1502609408"
        pods: "1"
      foretold:
        ahead: 0
        queue: default
        starts: false
        verdict:
          cause: NeverFits
          code: TooBig
          cure: Ask for fewer or smaller pods, or add nodes.
          evidence:
          - 7 fit.
          - 'Checked 1 node: 1 not enough CPU.'
          message: 'can''t start: 20 executors with 2 CPUs each don''t fit, even on
            empty nodes. 7 fit. Checked 1 node: 1 not enough CPU. Ask for fewer or
            smaller pods, or add nodes.'
          missing:
            cpu: "26"
          needsAction: true
          nodes: 1
          placed: 7
          role: executor
          ruledOut:
          - constraint: resource/cpu
            nodes: 1
            reason: not enough CPU
          summary: 'can''t start: 20 executors with 2 CPUs each don''t fit, even on
            empty nodes'
          wanted: 20
      if: 20 executors had 2 CPUs each, instead of 40 with 1
      request:
        cpu: "2"
        memory: "3005218816"
        pods: "1"
      role: executor
    - count: 15
      currentRequest:
        cpu: "1"
        memory: "1502609408"
        pods: "1"
      foretold:
        ahead: 0
        placings:
        - count: 1
          node: sim-00000
          role: driver
        - count: 15
          node: sim-00000
          role: executor
        queue: default
        starts: true
      if: there were 15 executors instead of 40
      request:
        cpu: "1"
        memory: "1502609408"
        pods: "1"
      role: executor
      sooner: true
    bound: 0
    created: "2026-12-30T13:45:24Z"
    kind: spark
    minimum: 41
    name: spark-adbe8eb2f746aa8755bca833a1e4dbb4
    namespace: default
    owner:
      apiVersion: v1
      kind: Pod
      name: big-driver
    phase: Waiting
    place: 1
    queue: default
    start:
      unknown: only the next job to start across all queues gets a reserved time
    verdict:
      cause: NeverFits
      code: TooBig
      cure: Ask for fewer or smaller pods, or add nodes.
      evidence:
      - 15 fit.
      - 'Checked 1 node: 1 not enough CPU.'
      message: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes. 15 fit. Checked 1 node: 1 not enough CPU. Ask for fewer or smaller
        pods, or add nodes.'
      missing:
        cpu: "25"
      needsAction: true
      nodes: 1
      placed: 15
      role: executor
      ruledOut:
      - constraint: resource/cpu
        nodes: 1
        reason: not enough CPU
      since: "2026-12-30T13:45:24.996807896Z"
      summary: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes'
      wanted: 40
    workload:
      cause: NeverFits
      message: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes'
      needsAction: true
      reason: CannotStart
      state: Queued
- code: 0
  do: muster status big
- code: 0
  do: muster kill big
- code: 1
  do: muster submit spark --image spark:4.0.4 --name late --num-executors 40 --max-wait
    1s --wait local:///pi.py
- code: 0
  do: muster kill late
- code: 0
  do: muster service deploy shop --image shop:1 --port 8080 --wait
- code: 1
  do: muster service rollback shop
- code: 0
  do: muster service deploy shop --image shop:2 --env MODE=fast --replicas 2 --wait
- code: 0
  do: muster service list
- code: 0
  do: muster service status shop
- code: 1
  do: muster service promote shop
- code: 1
  do: muster service abort shop
- code: 0
  do: muster service rollback shop --to 1 --wait
- code: 0
  do: muster service delete shop
- code: 0
  do: muster notebook create lab --image lab --cpu 1 --memory 1Gi
- code: 0
  do: muster notebook list
- code: 0
  do: muster notebook stop lab
- code: 0
  do: muster notebook start lab
- code: 0
  do: muster notebook delete lab --home
- code: 0
  do: muster vm create box --image machine --cpu 1 --memory 1Gi
- code: 0
  do: muster vm list
- code: 0
  do: muster vm resize box --cpu 2
- code: 0
  do: muster vm stop box
- code: 0
  do: muster vm delete box --disk
- code: 201
  do: POST /v1/notebooks
  json:
    created: "2026-12-30T13:46:23Z"
    id: default.web
    name: web
    namespace: default
    server: jupyterlab
    state: Waiting
    url: http://127.0.0.1:31993/notebooks/default/web/
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: GET /v1/notebooks/$NOTEBOOK
  json:
    cause: Starting
    created: "2026-12-30T13:46:23Z"
    effectiveQueue: default
    id: default.web
    name: web
    namespace: default
    reason: Starting
    server: jupyterlab
    state: Waiting
    url: http://127.0.0.1:31993/notebooks/default/web/
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/notebooks/$NOTEBOOK:stop
  json:
    created: "2026-12-30T13:46:23Z"
    home: web-home
    id: default.web
    message: its pod is being created
    name: web
    namespace: default
    reason: Starting
    server: jupyterlab
    state: Waiting
    url: http://127.0.0.1:31993/notebooks/default/web/
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: GET /v1/notebooks
  json:
    items:
    - created: "2026-12-30T13:46:23Z"
      effectiveQueue: default
      home: web-home
      id: default.web
      name: web
      namespace: default
      server: jupyterlab
      state: Stopped
      url: http://127.0.0.1:31993/notebooks/default/web/
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 204
  do: DELETE /v1/notebooks/$NOTEBOOK?home=true
  type: application/json
- code: 201
  do: POST /v1/services
  json:
    cause: Starting
    created: "2026-12-30T13:46:23Z"
    effectiveQueue: ""
    id: default.orders
    image: orders:1
    name: orders
    namespace: default
    reason: Starting
    requests:
      memory: 512Mi
    revision: 346fafff93f60ce7
    settings:
      memory: 512Mi
      ports:
      - "80"
      replicas: 1
    state: Queued
    uid: 26b506ca-7390-49d9-8c0e-aab290f69543
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl wait microservice/orders --for=condition=UpToDate --timeout=2m
- code: 200
  do: GET /v1/services/default.orders/versions
  json:
    items:
    - created: "2026-12-30T13:46:23Z"
      image: orders:1
      number: 1
      outcome: Served
      serving: true
  type: application/json
- code: 200
  do: PATCH /v1/services/default.orders
  json:
    created: "2026-12-30T13:46:23Z"
    effectiveQueue: ""
    id: default.orders
    image: orders:1
    name: orders
    namespace: default
    podStatuses:
    - name: orders-8d6b984c8-qcrkx
      node: sim-00000
      phase: Running
      restarts: 0
      role: pod-qcrkx
    ready: 1/1
    requests:
      memory: 1536Mi
    revision: a7accfa9e8ec3ccd
    settings:
      memory: 512Mi
      ports:
      - "80"
      replicas: 3
    state: Running
    uid: 26b506ca-7390-49d9-8c0e-aab290f69543
    url: http://orders.default
    user: system:serviceaccount:default:local-user
    version: 1
  type: application/json
- code: 204
  do: DELETE /v1/services/default.orders
- code: 201
  do: POST /v1/vms
  json:
    cause: Starting
    created: "2026-12-30T13:46:33Z"
    currentSize:
      cpu: "1"
      memory: 1Gi
    effectiveQueue: default
    id: default.desk
    image: machine
    name: desk
    namespace: default
    phase: Waiting
    reason: Starting
    requests:
      cpu: "1"
      memory: 1Gi
    size:
      cpu: "1"
      memory: 1Gi
    state: Queued
    uid: fc98085a-bf4d-434b-9af4-2b37595ac192
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: DELETE /v1/vms/default.desk
  json:
    disk: None
  type: application/json
- code: 200
  do: GET /v1/namespaces
  json:
    items:
    - default
    - kube-node-lease
    - kube-public
    - kube-system
  type: application/json
- code: 201
  do: POST /livy/batches
  json:
    appId: null
    appInfo:
      driverLogUrl: null
      sparkUiUrl: null
    id: 710250691
    log: []
    name: batch
    owner: system:serviceaccount:default:local-user
    proxyUser: system:serviceaccount:default:local-user
    state: starting
  type: application/json
- code: 200
  do: GET /livy/batches/$BATCH/state
  json:
    id: 710250691
    state: starting
  type: application/json
- code: 200
  do: DELETE /livy/batches/$BATCH
  json:
    msg: deleted
  type: application/json
- code: 200
  do: GET /livy/sessions
  json:
    from: 0
    sessions: []
    total: 0
  type: application/json
- code: 200
  do: GET /v1/jobs
  json:
    items: []
  type: application/json
- code: 1
  do: muster login $URL --token-stdin
- code: 0
  do: muster login $URL --token-stdin
- code: 0
  do: muster submit tf -f -
- code: 0
  do: muster jobs
- code: 0
  do: muster jobs -o json
  json:
    apiVersion: v1
    items:
    - apiVersion: kubeflow.org/v1
      kind: TFJob
      metadata:
        annotations:
          muster.sh/idempotency-key: 0b7bb5d1-58dd-41fe-83b3-17ea2e5c0785
          muster.sh/request-digest: d5c53e1fd637aabf28bffb818d7970cc21c1484761cd7209c6e6fa7232e5294d
          muster.sh/submitted-by: system:serviceaccount:default:local-user
        creationTimestamp: "2026-12-30T13:46:34Z"
        generation: 1
        managedFields:
        - apiVersion: kubeflow.org/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:metadata:
              f:annotations:
                .: {}
                f:muster.sh/idempotency-key: {}
                f:muster.sh/request-digest: {}
                f:muster.sh/submitted-by: {}
            f:spec:
              .: {}
              f:tfReplicaSpecs:
                .: {}
                f:Worker:
                  .: {}
                  f:replicas: {}
                  f:template:
                    .: {}
                    f:spec:
                      .: {}
                      f:containers:
                        .: {}
                        k:{"name":"tensorflow"}:
                          .: {}
                          f:image: {}
                          f:name: {}
                          f:resources:
                            .: {}
                            f:requests:
                              .: {}
                              f:cpu: {}
          manager: muster-api
          operation: Update
          time: "2026-12-30T13:46:34Z"
        - apiVersion: kubeflow.org/v1
          fieldsType: FieldsV1
          fieldsV1:
            f:status:
              .: {}
              f:conditions: {}
              f:replicaStatuses:
                .: {}
                f:Worker:
                  .: {}
                  f:active: {}
              f:startTime: {}
          manager: muster-operators
          operation: Update
          subresource: status
          time: "2026-12-30T13:46:34Z"
        name: train
        namespace: default
        resourceVersion: "1001"
        uid: f9b6fff0-b621-41da-b81b-1aa8adca41d2
      spec:
        runPolicy: {}
        tfReplicaSpecs:
          Worker:
            replicas: 2
            template:
              metadata: {}
              spec:
                containers:
                - image: train
                  name: tensorflow
                  resources:
                    requests:
                      cpu: "1"
      status:
        conditions:
        - lastTransitionTime: "2026-12-30T13:46:34Z"
          lastUpdateTime: "2026-12-30T13:46:34Z"
          message: TFJob train is created.
          reason: TFJobCreated
          status: "True"
          type: Created
        - lastTransitionTime: "2026-12-30T13:46:34Z"
          lastUpdateTime: "2026-12-30T13:46:34Z"
          message: TFJob default/train is running.
          reason: TFJobRunning
          status: "True"
          type: Running
        replicaStatuses:
          Worker:
            active: 2
        startTime: "2026-12-30T13:46:34Z"
    kind: List
    metadata: {}
- code: 0
  do: muster status train
- code: 1
  do: muster status missing
- code: 0
  do: muster usage --by queue -o csv
- code: 0
  do: muster kill train
- code: 0
  do: muster logout
- code: 201
  do: PUT /v1/artifacts/unused.py
  json:
    created: "2026-12-30T13:46:35.855150832Z"
    expires: "2027-01-29T13:46:35.855150832Z"
    name: unused.py
    namespace: default
    sha256: 83886bbc5808db2ba6af44f6b236f39a741752dd47909a1b906a59a6d1adb0e0
    size: 8
    url: http://127.0.0.1:31993/artifacts/default/83886bbc5808db2ba6af44f6b236f39a741752dd47909a1b906a59a6d1adb0e0/ZCwu5sI4VF46IH-5Z_kvIqxl0iogTCT2h_twTNCLjYI/dW51c2VkLnB5/unused.py
  type: application/json
- code: 400
  do: PUT /v1/artifacts/etl.py?sha256=0000000000000000000000000000000000000000000000000000000000000000
  json:
    detail: Send it again.
    status: 400
    title: the SHA-256 digest of the received file is d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99,
      not 0000000000000000000000000000000000000000000000000000000000000000
  type: application/problem+json
- code: 201
  do: PUT /v1/artifacts/etl.py
  json:
    created: "2026-12-30T13:46:35.869684357Z"
    expires: "2027-01-29T13:46:35.869684357Z"
    name: etl.py
    namespace: default
    sha256: d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99
    size: 8
    url: http://127.0.0.1:31993/artifacts/default/d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99/XTvKClD6XBRcJEAlZoxdhwsUWYO-kOS_UkMiUK88CMg/ZXRsLnB5/etl.py
  type: application/json
- code: 204
  do: DELETE /v1/artifacts/unused.py
- code: 404
  do: DELETE /v1/artifacts/unused.py
  json:
    detail: GET /v1/artifacts lists the files.
    status: 404
    title: file not found in namespace default
  type: application/problem+json
- code: 200
  do: GET /v1/artifacts
  json:
    items:
    - created: "2026-12-30T13:46:35.86204833Z"
      expires: "2027-01-29T13:46:35.86204833Z"
      name: etl.py
      namespace: default
      sha256: d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99
      size: 8
      url: http://127.0.0.1:31993/artifacts/default/d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99/XTvKClD6XBRcJEAlZoxdhwsUWYO-kOS_UkMiUK88CMg/ZXRsLnB5/etl.py
    maxSize: 1073741824
  type: application/json
- code: 0
  do: muster submit spark --image spark:4.0.4 --name etl --num-executors 40 $FILE
- code: 200
  do: GET /v1/jobs?name=etl
  json:
    items:
    - actions:
      - changePriority
      - changeQueue
      - retry
      - suspend
      cause: NeverFits
      created: "2026-12-30T13:46:36Z"
      effectiveQueue: default
      id: 60b7d10e-a5d8-4448-9f75-cd7cbb2cec39
      kind: SparkApplication
      message: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes'
      name: etl
      namespace: default
      needsAction: true
      pods: 41
      reason: CannotStart
      requests:
        cpu: "41"
        memory: 58753Mi
      state: Queued
  type: application/json
- code: 409
  do: DELETE /v1/artifacts/etl.py
  json:
    detail: Change or delete these workloads first, select an unused version with
      ?sha256=, or add ?force=true to delete the file anyway.
    status: 409
    title: etl.py is used by SparkApplication etl
  type: application/problem+json
