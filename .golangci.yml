version: "2"
linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - funlen
    - gocritic
    - gosec
    - govet
    - ineffassign
    - lll
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    funlen:
      lines: 100
      statements: 60
      ignore-comments: true
    gosec:
      # G104 duplicates errcheck. G115 reports conversions whose inputs are already bounded. G204, G304, G702 and G703
      # report starting processes and reading files, which is the purpose of the local cluster.
      excludes: [G104, G115, G204, G301, G302, G304, G306, G702, G703]
    lll:
      line-length: 140
    staticcheck:
      checks: [all, -QF1008, -ST1000]
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
          arguments: [checkPrivateReceivers, disableStutteringCheck]
        - name: package-comments
        - name: var-naming
        - name: import-shadowing
          disabled: true
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until)$
          msg: pure packages receive the time as an argument
        - pattern: ^rand\..*$
          msg: pure packages must be deterministic
    depguard:
      # Import rules. scheduler/imports_test.go enforces the same layering
      # between individual packages.
      rules:
        pure:
          files: ["**/scheduler/{ordered,gang,numa,cluster,ledger,planner,preemption,booking,queue,core,journal}/**", "**/internal/resource/**", "!$test"]
          deny:
            - { pkg: k8s.io, desc: pure packages do not import Kubernetes }
            - { pkg: sigs.k8s.io, desc: pure packages do not import Kubernetes }
            - { pkg: log, desc: pure packages return messages instead of logging them }
            - { pkg: net, desc: pure packages do no I/O }
            - { pkg: os, desc: pure packages do no I/O }
            - { pkg: math/rand, desc: pure packages must be deterministic }
        plans:
          files: ["**/operators/*/plan/*.go", "**/operators/{onepod,spark}/{life,schedule}/*.go", "**/internal/spark/{admission,connect,plan,submission}/*.go", "!$test"]
          deny:
            - { pkg: k8s.io/client-go, desc: only the controller executes a plan }
            - { pkg: sigs.k8s.io/controller-runtime, desc: only the controller executes a plan }
            - { pkg: log, desc: a plan returns messages instead of logging them }
            - { pkg: net, desc: a plan does no I/O }
            - { pkg: os, desc: a plan does no I/O }
            - { pkg: math/rand, desc: a plan must be deterministic }
        framework:
          files: ["**/scheduler/{source,effects,explain}/**", "!$test"]
          deny:
            - { pkg: k8s.io/kubernetes, desc: "only hold, plugin, dryrun and run may import kube-scheduler" }
        # The layers of the top-level directories, from the lowest. See docs/dev/architecture.md.
        libraries:
          files: ["${base-path}/{api,charts,internal}/**", "!**/internal/dev/**", "!$test"]
          deny:
            - { pkg: muster.sh/muster/operators, desc: libraries do not import components }
            - { pkg: muster.sh/muster/agents, desc: libraries do not import components }
            - { pkg: muster.sh/muster/gpu, desc: libraries do not import components }
            - { pkg: muster.sh/muster/netd, desc: libraries do not import components }
        components:
          files: ["${base-path}/{agents,api,charts,internal,scheduler,operators,gpu,netd}/**", "!**/internal/dev/**", "!$test"]
          deny:
            - { pkg: muster.sh/muster/node, desc: lower layers do not import higher layers }
            - { pkg: muster.sh/muster/notebooks-api, desc: lower layers do not import higher layers }
            - { pkg: muster.sh/muster/registry, desc: lower layers do not import higher layers }
            - { pkg: muster.sh/muster/cli, desc: lower layers do not import higher layers }
        outside-scheduler:
          files: ["${base-path}/{agents,api,charts,cli,operators,gpu,netd,node,notebooks-api,registry,internal}/**", "!$test"]
          deny:
            - { pkg: muster.sh/muster/scheduler, desc: other components reach the scheduler only through the Kubernetes API }
        shipped:
          files:
            - "${base-path}/{agents,api,charts,cli,cmd,gpu,internal,netd,node,notebooks-api,operators,registry,scheduler}/**"
            - "!**/internal/dev/**"
            - "!**/cmd/muster-{local,bench}/**"
            - "!**/conformance/**"
            - "!$test"
          deny:
            - { pkg: muster.sh/muster/internal/dev/, desc: shipped binaries do not import development tools }
            - { pkg: muster.sh/muster/benchmarks, desc: shipped binaries do not import development tools }
            - { pkg: muster.sh/muster/test, desc: shipped binaries do not import development tools }
  exclusions:
    generated: strict
    rules:
      - path: _test\.go
        linters: [funlen, gosec, unparam]
      # Development tools and test servers have no untrusted input.
      - path: ^(demo|test|internal/dev)/|/authtest/
        text: "^G(101|122|704|705|710):"
        linters: [gosec]
      # Only pure packages and plans must receive the time as an argument.
      - path-except: scheduler/(ordered|gang|numa|cluster|ledger|planner|preemption|booking|queue|core|journal)/|internal/resource/|(operators/[a-z]+|internal/spark)/(connect|plan|schedule|submission)/
        linters: [forbidigo]
      # Struct tags and generator directives cannot be wrapped.
      - source: '`.*(json|doc):"|^\s*// \+[a-z]|^//go:generate'
        linters: [lll]
      - path: _test\.go
        linters: [forbidigo, lll]
      # No data is lost if closing a reader or removing temporary files fails.
      - source: "defer .*(Close|RemoveAll)\\("
        linters: [errcheck]
formatters:
  enable: [gofmt, goimports]
  settings:
    goimports:
      local-prefixes: [muster.sh/muster]
