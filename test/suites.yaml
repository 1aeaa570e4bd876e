# The tests that "make test" may skip. CI fails on any other skip. hack/ci/suites/suites.go describes the fields.
#
# Keep each suite within about 15 minutes on two cores, not counting the first build of its tools.
suites:
  - name: spark
    about: SparkApplications, Connect, client mode and the history server on real Spark
    covers: [operators/spark, internal/spark, internal/dev/sparkdist, internal/demo/app, scheduler/source, charts/muster/templates/spark-history.yaml]
    tools: [helm, skipper, versitygw]
    tests:
      test/jobs/spark:
        - TestApplicationsStayWhole/^a_SparkApplication|^an_uploaded|^the_history_server|^a_Connect|^executors_of|^executors_from

  - name: spark-diagnosis
    about: the causes and run reports of broken, slow and healthy jobs on real Spark
    covers: [operators/spark, internal/spark, internal/pod/logtail]
    tools: [helm]
    tests:
      test/jobs/spark: [TestEachJobGetsItsDiagnosis]

  - name: spark-failures
    about: real Spark under preemption, lent capacity and killed components
    covers: [operators/spark, internal/spark, scheduler, cli/demo, internal/demo]
    tools: [helm]
    tests:
      test/jobs/spark:
        - TestApplicationsStayWhole/^an_invalid|^reservations|^muster_demo|^an_application
        - TestAnApplicationSurvivesTheLossOfLentCapacity
        - TestElasticApplicationsReachEqualShares
        - TestPreemptedExecutorsMigrateTheirShuffleData

  - name: spark-clients
    about: Livy and Airflow clients, and conformance with Spark's own classes
    covers: [internal/spark, internal/demo/app, notebooks-api/spark]
    env: [SPARK_HOME=$CACHE/spark/4.3.0]
    tests:
      internal/spark/sparkconf: [TestExecutorsMatchSparkAtHand]
      internal/spark/submission: [TestObjectsMatchSparkSubmitAtHand]
      notebooks-api/spark/livy: [TestGeneratedValuesOfRealSparkAreEncoded]
      test/platform/api: [TestClientsRunOnSpark]

  - name: spark-lake
    about: Airflow loads an Iceberg table in S3 under preemption, on Spark 3.5 and 4.1
    covers: [operators/spark, internal/spark, internal/dev/sparkdist, docs/guides/spark-iceberg.md, docs/guides/spark-airflow.md]
    tools: [helm, versitygw]
    tests:
      test/jobs/sparklake: [TestAirflowLoadsATableDespitePreemption]

  - name: spark-airflow
    about: Airflow's Spark operators through waits, preemptions and retries
    covers: [operators/spark, docs/guides/spark-airflow.md]
    tests:
      test/jobs/sparklake: [TestAirflowRunsAJobOnce]

  - name: spark-guides
    about: the guides for JDBC, streaming and HDFS with Kerberos, on real Spark
    covers: [operators/spark, internal/spark, docs/guides/spark-sql.md, docs/guides/spark-streaming.md, docs/guides/spark-hdfs.md]
    tools: [versitygw]
    tests:
      test/jobs/sparklake: [TestGuides]

  - name: jobs
    about: operators under outages and invalid manifests, and the status in every view
    covers: [operators, internal/job, internal/spark, cli, cmd/muster, cmd/muster-operators]
    tests:
      charts/muster: [TestNothingIsRefusedThatWouldRun]
      test/jobs/kinds: [TestJobsWaitForAKindThatIsInstalledLater, TestEachKindThatMusterRunsReadsItsSettingsFromTheSamePlace]
      test/jobs/sparkoperator: [TestApplicationsOutliveTheirCluster, TestSparkApplicationsRun]
      test/jobs/status: [TestAllViewsAgreeOnEachMishap]
      test/jobs/tensorflow: [TestTheOperatorMayBeKilledAtAnyCall]

  - name: training
    about: real TensorFlow and PyTorch jobs, and the checkpoint examples (6 GB of libraries)
    covers: [operators/tensorflow]
    tools: [helm, job-operators]
    env: [MUSTER_TEST_TENSORFLOW=1, MUSTER_TEST_PYTORCH=1]
    tests:
      test/jobs/tensorflow: [TestTensorFlowTrains]
      test/scheduler/notice: [TestPyTorchExampleRepeatsNoStep, TestTensorFlowExampleRepeatsNoStep]
      test/scheduler/volcano: [TestPyTorchTrains]

  - name: scripts
    about: muster submit script, exec, cp and port-forward on real nodes, and with real PyTorch
    covers: [internal/job/script, agents/worker, internal/tarfile, cli/internal/session, cli/internal/folder, cli/internal/submit, notebooks-api/terminal]
    env: [MUSTER_TEST_PYTORCH=1]
    tests:
      test/jobs/script: [TestScriptsRun, TestTheProjectOfTheGuideTrains]

  - name: researcher
    about: PyTorch, TensorFlow and TensorBoard on the reference installation, and Kubeflow's Trainer and SDK
    covers: [internal/job/script, agents/worker, internal/job/jobview]
    tools: [helm, trainer]
    tests:
      test/jobs/script: [TestAResearcherTrainsOnTheReferenceInstallation, TestTheTrainerGuide]

  - name: scheduler
    about: queues, notices, constraints and reboots, and the default scheduler for comparison
    covers: [scheduler, internal/audit, cmd/muster-scheduler]
    tests:
      demo: [TestTheDemoOnSimulatedNodes/default_scheduler]
      scheduler/run: [TestARestartedSchedulerKnowsHowLongGangsRun]
      test/scheduler/applications: [TestUnderTheDefaultSchedulerTheyDeadlock]
      test/scheduler/kubeletoracle: [TestKubeletsRefusePodsOfTheDefaultScheduler]
      test/scheduler/notice: [TestPreemptionWithNotice]
      test/scheduler/owners: [TestOwners]
      test/scheduler/placement: [TestGangsFollowTheirMembersPreferences]
      test/scheduler/podgroups: [TestMusterStartsEachGroupWholeOrNotAtAll, TestTheDefaultSchedulerLeavesGroupsHalfBound]
      test/scheduler/queues:
        - TestABoundNamespaceIsLimitedByItsQueue
        - TestANonPreemptibleGangDoesNotGiveWay
        - TestASingleServiceIsChargedToItsQueue
        - TestEachJobOfALongBacklogHasALikelyStart
        - TestKueuePodGroupsAreGangsWithinQuota
        - TestLimitsPerUserAndABudget
        - TestReclaimEvictsOnceDespiteSchedulerRestarts
      test/scheduler/restarts: [TestGPUJobsRunAgainAfterTheirNodeReboots]

  - name: guarantees
    about: 1,000 histories for each property of the scheduler's guarantees
    covers: [scheduler]
    command: make guarantees

  - name: seeded-bugs
    about: the property tests must catch known bugs of the scheduler
    covers: [scheduler/admission, scheduler/booking, scheduler/gang, scheduler/ledger, scheduler/planner, scheduler/preemption, scheduler/queue]
    args: [-timeout=1h, -seeded-bugs]
    tests:
      scheduler/core: [TestPropertiesCatchSeededBugs]

  - name: controllers
    about: the real JobSet, LeaderWorkerSet, KubeRay and Kubeflow controllers
    covers: [scheduler/source]
    tools: [helm, gang-controllers, job-operators, mpi-operator, trainer]
    tests:
      test/scheduler/controllers: [TestGangsOfOtherControllersStartWhole]
      test/scheduler/volcano: [TestTheExamplesOfOperatorsRun]

  - name: karpenter
    about: Karpenter adds nodes for gangs
    covers: [scheduler/effects]
    tools: [karpenter]
    env: [MUSTER_TEST_KARPENTER=1]
    tests:
      test/scheduler/autoscaling: [TestKarpenterAddsNodesForGangs]

  - name: api
    about: the HTTP API under fuzzing and SIGKILL
    covers: [notebooks-api, cmd/muster-api]
    tests:
      notebooks-api/notebooks: [TestSlowUploadIsNotCutOff]
      notebooks-api/run: [TestResponsesMatchOpenAPI]
      test/platform/api:
        - TestAcknowledgedChangesSurviveSIGKILL
        - TestJobsOverHTTP
        - TestQueueDefaultCancelsAJobThatCannotStart

  - name: api-load
    about: the HTTP API with 10,000 jobs, and next to a noisy tenant
    covers: [notebooks-api, cmd/muster-api]
    tests:
      test/platform/api: [TestFigures, TestNoisyNeighbor]

  - name: console
    about: jobs, services and VMs in a browser
    covers: [notebooks-api/console]
    prepare: hack/console-modules
    tests:
      test/platform/api:
        - TestADataScientistSubmitsJobsInABrowser
        - TestPeopleSeeTheirJobsInABrowser
        - TestPeopleSeeWhyTheirJobsWaitInABrowser
      test/platform/services: [TestAnOwnerRunsServicesAndVMsInABrowser]

  - name: logs
    about: stored logs in VictoriaLogs, through the API, the CLI and a browser
    covers: [internal/job/joblog, notebooks-api/console, charts/muster/templates/logs.yaml]
    tools: [victoria-logs]
    prepare: hack/console-modules
    tests:
      benchmarks/longlog: [TestEveryRequestReturnsItsLines]
      notebooks-api/logs: [TestQueriesOfVictoriaLogs]
      test/platform/api: [TestFiguresOfLogs, TestLogsOutliveTheirPods, TestPeopleReadLogsInABrowser]
      test/release/pipeline: [TestLogsGuide/local]

  - name: monitoring
    about: metrics, dashboards and alerts in real stores
    covers: [internal/metrics/workloadmetrics, operators/alerts, notebooks-api/alerts, notebooks-api/console, tools/build/monitoring]
    tools: [helm, victoria-metrics, alertmanager]
    prepare: hack/console-modules
    tests:
      charts/muster: [TestAVMCannotForgeSeries]
      notebooks-api/run: [TestWorkloadMetricsInVictoriaMetrics]
      operators/alerts/export: [TestTheNewestCheckpointIsRead, TestVictoriaMetricsDropsTheYoungPodsOfANamespaceAtItsLimit]
      test/platform/alerts:
        - TestAJobThatFailsAndIsDeletedDuringAnOutageIsReported
        - TestChartsAndAlertRulesInABrowser
        - TestRestartsNeitherLoseNorInventAlerts
      test/platform/monitoring:
        - TestAGapInTheSamplesChangesNoValue
        - TestASumBelowItsThresholdWaitsForNewPods
        - TestAlertsFireWhenTheyShould
        - TestEachPanelShowsARunOfGangs
        - TestWorkloadQueriesInVictoriaMetrics

  - name: alerts
    about: an alert on a real node, through outages of the monitoring components
    covers: [internal/metrics/workloadmetrics, operators/alerts, notebooks-api/alerts]
    tools: [victoria-metrics, alertmanager]
    tests:
      test/platform/api: [TestAnAlertFiresAndResolvesOnARealNode]

  - name: idle-gpus
    about: the release of idle GPUs, with a real metrics store
    covers: [operators/idlegpus]
    tools: [victoria-metrics]
    tests:
      operators/idlegpus: [TestOnlyGPUsThatAreKnownToBeIdleAreReleased]
      test/scheduler/queues: [TestIdleGPUsGoToAWaitingJob]

  - name: notebooks
    about: notebooks and kernels with a real JupyterLab
    covers: [api/v1alpha1, operators/notebook, agents/notebook, agents/kernel, notebooks-api/notebooks, cmd/muster-notebook]
    prepare: hack/console-modules
    tests:
      notebooks-api/kernels: [TestJupyterClientsRunRealKernels]
      test/platform/kernels: [TestJupyterLabRunsItsKernelsInTheCluster]
      test/platform/notebooks: [TestPeopleWorkInNotebooksOfTheCluster]

  - name: vms
    about: light VMs that boot, with disks, GPUs and fixed addresses
    covers: [api/v1alpha1, operators/lightvm, agents/vm, internal/vm, cmd/muster-vm, cmd/muster-cni]
    tests:
      internal/dev/localcluster: [TestOneClusterRunsTheExampleJobAndAVMWithDiskGPUAndFixedAddress]
      test/platform/lightvm: [TestPeopleWorkOnLightVMs]

  - name: services
    about: traffic during rollouts, behind Traefik and MetalLB
    covers: [api/v1alpha1, operators/microservice, charts/muster]
    tools: [helm, metallb]
    tests:
      test/platform/gateway: [TestTrafficFromOutsideReachesServices]
      test/platform/services: [TestAGatewaySplitsRequestsAndJudgesVersions, TestRequestsAreAnsweredWhileVersionsChange]

  - name: images
    about: the registry, the mirror, pre-pull and S3 storage
    covers: [registry, node, operators/prepull, cmd/muster-registry]
    tools: [oci-conformance, versitygw]
    prepare: hack/install-debian.sh images
    tests:
      notebooks-api/artifacts: [TestFilesAreKeptInS3]
      test/node/mirror: [TestNodesPullThroughTheMirror]
      test/node/prepull: [TestBookedNodePullsAPrivateImageOnlyForItsTenant]
      test/node/registry: [TestOnlyPodsOfTheSameNamespaceRunAPushedImage]
      test/platform/registry: [TestOCIConformance, TestSkopeo, TestTwoReplicasInS3]

  - name: nodes
    about: quarantine, workload classes and Multus on real nodes
    covers: [node, gpu, netd, operators/quarantine, cmd/muster-cni, cmd/muster-node, cmd/muster-nvml]
    tools: [multus]
    tests:
      test/node/badnodes: [TestBadNodes]
      test/node/colocation: [TestANodeAppliesClassesAndTakesBackLentCapacity]
      test/node/gpus: [TestMultusPutsFunctionsIntoPodsByMuster]

  - name: guides
    about: backup and restore, the CRD upgrade, and the guides' commands
    covers: [charts/muster, notebooks-api/backup, cli, docs/guides]
    tools: [helm]
    tests:
      test/release/install: [TestAnInstallationSurvivesTheLossOfItsCluster, TestAnUpgradeUpdatesTheCRDsOfTheLastRelease]
      test/release/pipeline: [TestGuide/local]
      test/release/pythondeps: [TestGuide/local]

  - name: platform-guides
    about: the guides' commands on the reference installation, as a team's member
    covers: [charts/muster, cli, docs/guides]
    tools: [helm, metallb, victoria-logs, victoria-metrics, alertmanager]
    tests:
      test/release/pipeline: [TestGuide/platform, TestLogsGuide/platform]
      test/release/pythondeps: [TestGuide/platform]

  - name: endurance
    about: the reference installation on a full cluster, through faults, an upgrade and a restore (50 minutes)
    covers: [charts/muster, cli/doctor, cli/internal/backup, registry, operators/apply]
    tools: [helm, metallb, victoria-logs, victoria-metrics, alertmanager]
    args: [-timeout=2h]
    tests:
      test/platform/endurance: [TestThePlatformEndures]

  - name: release
    about: packaging, reproducible builds and go install
    covers: [hack/release, go.mod, cmd/muster-local]
    tools: [helm]
    args: [-timeout=2h]
    tests:
      internal/dev/release: [TestTwoCheckoutsPackTheSameRelease]
      test/release/goinstall: [TestAClusterRunsWithoutACheckout]
      test/release/install: [TestAReleaseRunsAGangWithoutACheckout]

  - name: upgrade
    about: upgrades from each release and rollbacks, while gangs run
    covers: [api, charts/muster, hack/test-upgrade]
    tools: [helm]
    command: hack/test-upgrade ${FROM:-}
    tests:
      test/release/install: [TestGangsStayWholeWhileHelmUpgradesMuster]
      test/scheduler/restarts: [TestGangsStayWholeWhileVersionsTakeTurns]

  - name: versions
    about: the core gang tests on Kubernetes 1.34 to 1.36, and the suite oldest-node
    covers: [scheduler/run, scheduler/plugin, go.mod, hack/test-versions]
    command: make test-versions

  - name: oldest-node
    about: GPU pods on kubelet 1.34 and containerd 1.7
    covers: [gpu, node]
    tools: [helm]
    prepare: hack/install-debian.sh versions; hack/fetch-oldest-node "$CACHE/oldest-node-1.34-1.7"
    env: [MUSTER_TEST_NODE_BINARIES=$CACHE/oldest-node-1.34-1.7]
    tests:
      test/node/oldestnode: [TestGPUPodsStartBeforeAndAfterAnUpgradeOfTheNodeDaemon]

  - name: benchmarks
    about: small runs of the benchmark harness
    covers: [benchmarks, cmd/muster-bench]
    args: [-p=1] # Benchmarks measure time.
    tests:
      benchmarks/fairness: [TestQueuesGetTheirFairShare]
      benchmarks/fleet: [TestTheSchedulersWorkGrowsLinearly]
      benchmarks/losses: [TestWorkIsRepeatedOnlyIfTheNoticeIsTooShort]
      benchmarks/operator: [TestASmallRun]
      benchmarks/trial: [TestASmallContest, TestASmallReplay, TestASmallRun, TestPoolsAndAGuaranteeInASmallContest]

  - name: race
    about: the tests of every package with the race detector
    command: make race

  - name: numa
    about: a real kubelet with two NUMA nodes, in an emulated machine
    covers: [scheduler/numa, node]
    prepare: hack/install-debian.sh emulation; make -s guest-kernel
    env: [MUSTER_EMULATE=1]
    args: [-timeout=2h]
    tests:
      internal/dev/localcluster/guest: [TestModulesLoadAfterTheirDependencies]
      test/node/numaguest: [TestMusterBindsNoPodThatTheKubeletRefuses, TestTheKubeletRefusesPodsOfTheDefaultScheduler]

  - name: colocation
    about: workload classes and disk quotas on cgroup v2, in an emulated machine
    covers: [node, internal/vm]
    prepare: hack/install-debian.sh emulation; make -s guest-kernel
    env: [MUSTER_EMULATE=1]
    args: [-timeout=1h]
    tests:
      test/node/colocationguest: [TestClassesAndQuotas, TestLightVMWithCgroupV2]

  - name: sriov
    about: pods with SR-IOV virtual functions, in an emulated machine
    covers: [netd, cmd/muster-cni]
    prepare: hack/install-debian.sh emulation; make -s guest-kernel; hack/fetch-emulator "$CACHE/emulator"
    env: [MUSTER_EMULATE=1, MUSTER_EMULATOR=$CACHE/emulator]
    args: [-timeout=1h, -p=1]
    tests:
      test/node/numaguest: [TestWorkersHaveGPUFunctionAndCPUsOfOneZone]
      test/node/sriov: [TestInAMachine]

skips:
  # Other tests run these inside a pod or an emulated machine.
  test/node/sriov: [TestFunctions]
