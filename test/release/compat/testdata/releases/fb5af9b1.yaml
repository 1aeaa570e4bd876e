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
    detail: 'Send the header "Authorization: Bearer TOKEN" with a token of the cluster,
      such as "kubectl create token NAME" prints.'
    status: 401
    title: the cluster doesn't accept the token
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
    until: "2026-12-30T13:48:47.388195038Z"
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
      code: TooBig
      cure: Ask for fewer or smaller pods, or add nodes.
      evidence:
      - 16 fit.
      - 'Of 1 node: 1 not enough CPU.'
      message: 'can''t start: 40 workers with 1 CPU each don''t fit, even on empty
        nodes. 16 fit. Of 1 node: 1 not enough CPU. Ask for fewer or smaller pods,
        or add nodes.'
      missing:
        cpu: "24"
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
    detail: GET /v1/jobs lists those that there are. With ?gone=true you also get
      one that was deleted.
    status: 404
    title: there is no such job that you may see
  type: application/problem+json
- code: 422
  do: GET /v1/jobs?state=Sleeping
  json:
    detail: Correct what errors lists; /docs describes each request.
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
    detail: Send one of SparkApplication, TFJob, Job, ScheduledSparkApplication, CronJob.
    status: 400
    title: a ConfigMap is no job
  type: application/problem+json
- code: 400
  do: POST /v1/jobs
  json:
    detail: Correct the manifest; a field may be misspelt, or at another level.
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
    created: "2026-12-30T13:48:50Z"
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
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 200
  do: POST /v1/jobs?dryRun=All&array=5&timeLimit=2h&maxWait=10m&infrastructureRetries=3
  json:
    created: "2026-12-30T13:48:50Z"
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
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 200
  do: POST /v1/jobs?dryRun=All&after=missing
  json:
    created: "2026-12-30T13:48:50Z"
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
    state: Queued
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 201
  do: POST /v1/jobs
  json:
    created: "2026-12-30T13:48:50Z"
    forecast:
      nodes: 1
      queue: default
      start: now
      starts: true
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    name: hello
    namespace: default
    pods: 2
    reason: Starting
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
    - created: "2026-12-30T13:48:50Z"
      id: 67e74696-09a7-4967-8d35-9b0657a12d1b
      kind: Job
      name: hello
      namespace: default
      pods: 2
      started: "2026-12-30T13:48:50Z"
      state: Running
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 201
  do: POST /v1/jobs
  json:
    created: "2026-12-30T13:48:50Z"
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    name: hello
    namespace: default
    pods: 2
    started: "2026-12-30T13:48:50Z"
    state: Running
    user: system:serviceaccount:default:local-user
    warnings:
    - 'spec.template.spec.containers[0].resources.requests.memory: "1g" was taken
      as 1Gi'
  type: application/json
- code: 409
  do: POST /v1/jobs
  json:
    detail: Choose another name, or leave it out and have one made.
    status: 409
    title: there is a Job hello in namespace default already
  type: application/problem+json
- code: 200
  do: GET /v1/jobs/$JOB
  json:
    changes:
    - at: "2026-12-30T13:48:50.322Z"
      change: submit-job
      user: system:serviceaccount:default:local-user
    created: "2026-12-30T13:48:50Z"
    history:
    - reason: Starting
      since: "2026-12-30T13:48:50Z"
      state: Queued
    - since: "2026-12-30T13:48:51.383Z"
      state: Running
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    name: hello
    namespace: default
    pods: 2
    started: "2026-12-30T13:48:50Z"
    state: Running
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: GET /v1/jobs/$JOB/explain
  json:
    bound: 2
    created: "2026-12-30T13:48:50Z"
    kind: job
    minimum: 2
    name: hello/67e74696-09a7-4967-8d35-9b0657a12d1b
    namespace: default
    owner:
      apiVersion: batch/v1
      kind: Job
      name: hello
    phase: Started
    queue: default
    slots:
    - node: sim-00000
      pod: hello-dqwc6
      request:
        cpu: "1"
        memory: "1073741824"
        pods: "1"
      role: default
    - node: sim-00000
      pod: hello-rx8x6
      request:
        cpu: "1"
        memory: "1073741824"
        pods: "1"
      role: default
    verdict:
      code: Running
      message: running
      since: "2026-12-30T13:48:50.436329787Z"
      summary: running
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
    - created: "2026-12-30T13:48:50Z"
      id: 67e74696-09a7-4967-8d35-9b0657a12d1b
      kind: Job
      name: hello
      namespace: default
      pods: 2
      started: "2026-12-30T13:48:50Z"
      state: Running
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster status job/hello
- code: 409
  do: POST /v1/jobs/$JOB:retry
  json:
    detail: Wait for its end, or cancel it first.
    status: 409
    title: 'the job has not ended: it is Running'
  type: application/problem+json
- code: 200
  do: POST /v1/jobs/$JOB:suspend
  json:
    created: "2026-12-30T13:48:50Z"
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    name: hello
    namespace: default
    pods: 2
    started: "2026-12-30T13:48:50Z"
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
    created: "2026-12-30T13:48:50Z"
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    name: hello
    namespace: default
    pods: 2
    queue: research
    state: Suspended
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/jobs/$JOB:resume
  json:
    created: "2026-12-30T13:48:50Z"
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    name: hello
    namespace: default
    pods: 2
    queue: research
    state: Suspended
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl wait job/hello --for=jsonpath=.status.ready=2 --timeout=2m
- code: 200
  do: GET /v1/jobs?queue=research
  json:
    items:
    - created: "2026-12-30T13:48:50Z"
      id: 67e74696-09a7-4967-8d35-9b0657a12d1b
      kind: Job
      name: hello
      namespace: default
      pods: 2
      queue: research
      started: "2026-12-30T13:48:53Z"
      state: Running
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/jobs/$JOB:cancel
  json:
    created: "2026-12-30T13:48:50Z"
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:48:53Z
    name: hello
    namespace: default
    pods: 2
    queue: research
    started: "2026-12-30T13:48:53Z"
    state: Cancelled
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 0
  do: muster-local kubectl get pods
- code: 200
  do: GET /v1/jobs?name=hello
  json:
    items:
    - created: "2026-12-30T13:48:50Z"
      id: 67e74696-09a7-4967-8d35-9b0657a12d1b
      kind: Job
      message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:48:53Z
      name: hello
      namespace: default
      pods: 2
      queue: research
      state: Cancelled
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/jobs/$JOB:cancel
  json:
    created: "2026-12-30T13:48:50Z"
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:48:54Z
    name: hello
    namespace: default
    pods: 2
    queue: research
    state: Cancelled
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 201
  do: POST /v1/jobs/$JOB:retry
  json:
    created: "2026-12-30T13:48:54Z"
    forecast:
      nodes: 1
      queue: research
      start: now
      starts: true
    id: 4d308368-8a0d-4ec7-93c0-35117054e98b
    kind: Job
    name: hello-retry-8qhftjsbjzq6
    namespace: default
    pods: 2
    queue: research
    reason: Starting
    retryOf: 67e74696-09a7-4967-8d35-9b0657a12d1b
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
    detail: GET /v1/jobs lists those that there are. With ?gone=true you also get
      one that was deleted.
    status: 404
    title: there is no such job that you may see
  type: application/problem+json
- code: 200
  do: GET /v1/jobs/$JOB?gone=true
  json:
    changes:
    - at: "2026-12-30T13:48:50.322Z"
      change: submit-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:48:51.651Z"
      change: suspend-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:48:53.081Z"
      change: change-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:48:53.114Z"
      change: resume-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:48:53.975Z"
      change: cancel-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:48:54.868Z"
      change: cancel-job
      user: system:serviceaccount:default:local-user
    - at: "2026-12-30T13:48:55.838Z"
      change: delete-job
      user: system:serviceaccount:default:local-user
    created: "2026-12-30T13:48:50Z"
    deleted: "2026-12-30T13:48:55.899Z"
    history:
    - reason: Starting
      since: "2026-12-30T13:48:50Z"
      state: Queued
    - since: "2026-12-30T13:48:51.383Z"
      state: Running
    - since: "2026-12-30T13:48:51.772Z"
      state: Suspended
    - reason: Starting
      since: "2026-12-30T13:48:53.196Z"
      state: Queued
    - since: "2026-12-30T13:48:53.422Z"
      state: Running
    - message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:48:53Z
      since: "2026-12-30T13:48:53.998Z"
      state: Cancelled
    id: 67e74696-09a7-4967-8d35-9b0657a12d1b
    kind: Job
    message: cancelled by system:serviceaccount:default:local-user at 2026-12-30T13:48:54Z
    name: hello
    namespace: default
    pods: 2
    queue: research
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
        creationTimestamp: "2026-12-30T13:48:57Z"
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
          time: "2026-12-30T13:48:57Z"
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
          time: "2026-12-30T13:48:57Z"
        name: train
        namespace: default
        resourceVersion: "446"
        uid: 5d88ab12-8592-4da9-a6fd-17792a657d91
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
        - lastTransitionTime: "2026-12-30T13:48:57Z"
          lastUpdateTime: "2026-12-30T13:48:57Z"
          message: TFJob train is created.
          reason: TFJobCreated
          status: "True"
          type: Created
        - lastTransitionTime: "2026-12-30T13:48:57Z"
          lastUpdateTime: "2026-12-30T13:48:57Z"
          message: TFJob default/train is running.
          reason: TFJobRunning
          status: "True"
          type: Running
        replicaStatuses:
          Worker:
            active: 2
        startTime: "2026-12-30T13:48:57Z"
    kind: List
    metadata: {}
- code: 0
  do: muster explain tf/train -o json
  json:
    bound: 2
    created: "2026-12-30T13:48:57Z"
    kind: controller
    minimum: 2
    name: train/5d88ab12-8592-4da9-a6fd-17792a657d91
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
      since: "2026-12-30T13:48:57.414942048Z"
      summary: running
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
      restartPolicy:
        type: Never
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
      foretold:
        ahead: 0
        queue: default
        starts: false
        verdict:
          code: TooBig
          cure: Ask for fewer or smaller pods, or add nodes.
          evidence:
          - 30 fit.
          - 'Of 1 node: 1 not enough CPU.'
          message: 'can''t start: 80 executors with 0.5 CPU each don''t fit, even
            on empty nodes. 30 fit. Of 1 node: 1 not enough CPU. Ask for fewer or
            smaller pods, or add nodes.'
          missing:
            cpu: "25"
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
      if: 80 executors had 0.5 CPU each, in place of 40 with 1
      request:
        cpu: 500m
        memory: "751304704"
        pods: "1"
      role: executor
    - count: 160
      foretold:
        ahead: 0
        queue: default
        starts: false
        verdict:
          code: TooBig
          cure: Ask for fewer or smaller pods, or add nodes.
          evidence:
          - 60 fit.
          - 'Of 1 node: 1 not enough CPU.'
          message: 'can''t start: 160 executors with 0.25 CPU each don''t fit, even
            on empty nodes. 60 fit. Of 1 node: 1 not enough CPU. Ask for fewer or
            smaller pods, or add nodes.'
          missing:
            cpu: "25"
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
      if: 160 executors had 0.25 CPU each, in place of 40 with 1
      request:
        cpu: 250m
        memory: "375652352"
        pods: "1"
      role: executor
    - count: 20
      foretold:
        ahead: 0
        queue: default
        starts: false
        verdict:
          code: TooBig
          cure: Ask for fewer or smaller pods, or add nodes.
          evidence:
          - 7 fit.
          - 'Of 1 node: 1 not enough CPU.'
          message: 'can''t start: 20 executors with 2 CPUs each don''t fit, even on
            empty nodes. 7 fit. Of 1 node: 1 not enough CPU. Ask for fewer or smaller
            pods, or add nodes.'
          missing:
            cpu: "26"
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
      if: 20 executors had 2 CPUs each, in place of 40 with 1
      request:
        cpu: "2"
        memory: "3005218816"
        pods: "1"
      role: executor
    bound: 0
    created: "2026-12-30T13:49:03Z"
    kind: spark
    minimum: 41
    name: spark-4f2d5f74a044463f7c9b1db215ac84be
    namespace: default
    owner:
      apiVersion: v1
      kind: Pod
      name: big-driver
    phase: Waiting
    place: 1
    queue: default
    start:
      unknown: only the first job of all queues gets a time
    verdict:
      code: TooBig
      cure: Ask for fewer or smaller pods, or add nodes.
      evidence:
      - 15 fit.
      - 'Of 1 node: 1 not enough CPU.'
      message: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes. 15 fit. Of 1 node: 1 not enough CPU. Ask for fewer or smaller pods,
        or add nodes.'
      missing:
        cpu: "25"
      nodes: 1
      placed: 15
      role: executor
      ruledOut:
      - constraint: resource/cpu
        nodes: 1
        reason: not enough CPU
      since: "2026-12-30T13:49:03.646732696Z"
      summary: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes'
      wanted: 40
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
    created: "2026-12-30T13:49:13Z"
    id: default.web
    name: web
    namespace: default
    server: jupyterlab
    state: Waiting
    url: http://127.0.0.1:27239/notebooks/default/web/
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: GET /v1/notebooks/$NOTEBOOK
  json:
    created: "2026-12-30T13:49:13Z"
    id: default.web
    message: its pod is being created
    name: web
    namespace: default
    reason: Starting
    server: jupyterlab
    state: Waiting
    url: http://127.0.0.1:27239/notebooks/default/web/
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: POST /v1/notebooks/$NOTEBOOK:stop
  json:
    created: "2026-12-30T13:49:13Z"
    home: web-home
    id: default.web
    message: its pod is being created
    name: web
    namespace: default
    reason: Starting
    server: jupyterlab
    state: Waiting
    url: http://127.0.0.1:27239/notebooks/default/web/
    user: system:serviceaccount:default:local-user
  type: application/json
- code: 200
  do: GET /v1/notebooks
  json:
    items:
    - created: "2026-12-30T13:49:13Z"
      home: web-home
      id: default.web
      name: web
      namespace: default
      server: jupyterlab
      state: Stopped
      url: http://127.0.0.1:27239/notebooks/default/web/
      user: system:serviceaccount:default:local-user
  type: application/json
- code: 204
  do: DELETE /v1/notebooks/$NOTEBOOK?home=true
- code: 201
  do: POST /livy/batches
  json:
    appId: null
    appInfo:
      driverLogUrl: null
      sparkUiUrl: null
    id: 1636854475
    log: []
    name: batch
    owner: system:serviceaccount:default:local-user
    proxyUser: null
    state: starting
  type: application/json
- code: 200
  do: GET /livy/batches/$BATCH/state
  json:
    id: 1636854475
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
          muster.sh/idempotency-key: d1d5f0e3-be6f-4025-bdf9-caffe6c18504
          muster.sh/request-digest: d5c53e1fd637aabf28bffb818d7970cc21c1484761cd7209c6e6fa7232e5294d
          muster.sh/submitted-by: system:serviceaccount:default:local-user
        creationTimestamp: "2026-12-30T13:49:14Z"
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
          time: "2026-12-30T13:49:14Z"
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
          time: "2026-12-30T13:49:14Z"
        name: train
        namespace: default
        resourceVersion: "905"
        uid: 7a03d11a-e222-41a0-88fb-4c5f49235e12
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
        - lastTransitionTime: "2026-12-30T13:49:14Z"
          lastUpdateTime: "2026-12-30T13:49:14Z"
          message: TFJob train is created.
          reason: TFJobCreated
          status: "True"
          type: Created
        - lastTransitionTime: "2026-12-30T13:49:14Z"
          lastUpdateTime: "2026-12-30T13:49:14Z"
          message: TFJob default/train is running.
          reason: TFJobRunning
          status: "True"
          type: Running
        replicaStatuses:
          Worker:
            active: 2
        startTime: "2026-12-30T13:49:14Z"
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
    created: "2026-12-30T13:49:15.671029041Z"
    expires: "2027-01-29T13:49:15.671029041Z"
    name: unused.py
    namespace: default
    sha256: 83886bbc5808db2ba6af44f6b236f39a741752dd47909a1b906a59a6d1adb0e0
    size: 8
    url: http://127.0.0.1:27239/artifacts/default/83886bbc5808db2ba6af44f6b236f39a741752dd47909a1b906a59a6d1adb0e0/djVL0q7zu1c9ZFA5Ohh-YD5LHE7g7HWLSl6QsppwFag/dW51c2VkLnB5/unused.py
  type: application/json
- code: 400
  do: PUT /v1/artifacts/etl.py?sha256=0000000000000000000000000000000000000000000000000000000000000000
  json:
    detail: Send it again.
    status: 400
    title: the file has arrived with the SHA-256 d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99,
      not 0000000000000000000000000000000000000000000000000000000000000000
  type: application/problem+json
- code: 201
  do: PUT /v1/artifacts/etl.py
  json:
    created: "2026-12-30T13:49:15.687784695Z"
    expires: "2027-01-29T13:49:15.687784695Z"
    name: etl.py
    namespace: default
    sha256: d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99
    size: 8
    url: http://127.0.0.1:27239/artifacts/default/d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99/9CanjHlJYcd1B2b0taSXD4JM8TEbFNiOdmBiJHU809g/ZXRsLnB5/etl.py
  type: application/json
- code: 204
  do: DELETE /v1/artifacts/unused.py
- code: 404
  do: DELETE /v1/artifacts/unused.py
  json:
    detail: GET /v1/artifacts lists those that there are.
    status: 404
    title: namespace default has no such file
  type: application/problem+json
- code: 200
  do: GET /v1/artifacts
  json:
    items:
    - created: "2026-12-30T13:49:15.686045502Z"
      expires: "2027-01-29T13:49:15.686045502Z"
      name: etl.py
      namespace: default
      sha256: d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99
      size: 8
      url: http://127.0.0.1:27239/artifacts/default/d287bb7f9d15abdc5b6e98536263815744b6ef21c8f3c839fc434ca70d8efe99/9CanjHlJYcd1B2b0taSXD4JM8TEbFNiOdmBiJHU809g/ZXRsLnB5/etl.py
  type: application/json
- code: 0
  do: muster submit spark --image spark:4.0.4 --name etl --num-executors 40 $FILE
- code: 200
  do: GET /v1/jobs?name=etl
  json:
    items:
    - created: "2026-12-30T13:49:15Z"
      id: 2184e4a0-f88c-41f9-8e62-2c0c11138b15
      kind: SparkApplication
      message: 'can''t start: 40 executors with 1 CPU each don''t fit, even on empty
        nodes'
      name: etl
      namespace: default
      pods: 41
      reason: CannotStart
      state: Queued
  type: application/json
- code: 204
  do: DELETE /v1/artifacts/etl.py
