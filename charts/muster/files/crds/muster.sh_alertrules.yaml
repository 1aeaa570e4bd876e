---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: alertrules.muster.sh
spec:
  group: muster.sh
  names:
    categories:
    - muster
    kind: AlertRule
    listKind: AlertRuleList
    plural: alertrules
    singular: alertrule
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.metric
      name: Metric
      type: string
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.value
      name: Value
      type: string
    - jsonPath: .status.message
      name: Message
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          AlertRule notifies people when a metric of a workload in the rule's namespace crosses a threshold, or when an event
          such as a job failure occurs.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec is the desired state of the AlertRule.
            properties:
              aggregation:
                description: 'Aggregation combines the values of a workload''s pods:
                  avg, max, min or sum. Defaults to avg.'
                enum:
                - avg
                - max
                - min
                - sum
                type: string
              channels:
                description: Channels lists names of channels that the administrator
                  has defined. Defaults to the default channels.
                items:
                  maxLength: 63
                  type: string
                maxItems: 8
                type: array
                x-kubernetes-list-type: set
              comparison:
                description: Comparison is Above or Below. Defaults to Above.
                enum:
                - Above
                - Below
                type: string
              description:
                description: Description is included in each notification as plain
                  text.
                maxLength: 2000
                type: string
              for:
                description: For is how long the condition must hold before the alert
                  fires, such as 5m or 1d. Defaults to 0s.
                maxLength: 32
                type: string
              metric:
                description: Metric is the metric or the event to watch.
                enum:
                - cpu
                - cpuThrottling
                - memory
                - networkReceive
                - networkTransmit
                - disk
                - gpu
                - gpuMemory
                - restarts
                - requestRate
                - errorRate
                - latency
                - jobFailed
                - jobWaiting
                - vmDown
                - serviceDown
                - rolloutAborted
                type: string
              recipients:
                description: 'Recipients lists the people to notify: mail addresses,
                  and the user IDs to mention in WeCom.'
                items:
                  maxLength: 254
                  type: string
                maxItems: 20
                type: array
                x-kubernetes-list-type: set
              silencedUntil:
                description: SilencedUntil is the time until which the rule sends
                  no notifications.
                format: date-time
                type: string
              target:
                description: |-
                  Target selects the workloads. The rule fires for each workload separately. Defaults to all workloads in the
                  namespace.
                properties:
                  kind:
                    description: Kind is a workload kind, such as service, vm, spark
                      or job. The kind of a schedule selects the schedule's runs.
                    maxLength: 63
                    type: string
                  name:
                    description: Name is the name of one workload. The workload does
                      not have to exist yet.
                    maxLength: 253
                    type: string
                  selector:
                    description: Selector is a label selector for the workloads' objects,
                      such as team=shop,tier!=test.
                    maxLength: 1000
                    type: string
                type: object
                x-kubernetes-validations:
                - fieldPath: .kind
                  message: a name requires a kind, such as service, vm, spark or job
                  rule: '!has(self.name) || has(self.kind)'
                - fieldPath: .selector
                  message: set either a name or a selector
                  rule: '!has(self.name) || !has(self.selector)'
              test:
                description: Test is a counter. Each increase sends a test notification
                  to all recipients and channels.
                format: int64
                minimum: 0
                type: integer
              threshold:
                anyOf:
                - type: integer
                - type: string
                description: |-
                  Threshold is a value in the metric's unit, such as 2Gi, 500m or 300ms, or a percentage, such as 50%. For CPU and
                  memory, a percentage refers to a pod's limit, or to its request if the pod has no limit. Put a decimal number
                  in quotes, such as "0.5".
                maxLength: 32
                x-kubernetes-int-or-string: true
            required:
            - metric
            type: object
            x-kubernetes-validations:
            - fieldPath: .threshold
              message: this metric requires a threshold, such as 80% or 2Gi
              rule: has(self.threshold) || self.metric in ['jobFailed', 'jobWaiting',
                'vmDown', 'serviceDown', 'rolloutAborted']
            - fieldPath: .threshold
              message: an event has no threshold; to limit a waiting time, set spec.for
              rule: '!has(self.threshold) || !(self.metric in [''jobFailed'', ''jobWaiting'',
                ''vmDown'', ''serviceDown'', ''rolloutAborted''])'
          status:
            description: Status is the observed state of the AlertRule.
            properties:
              alerts:
                description: Alerts lists the workloads for which the rule is firing.
                items:
                  description: Alert is a period during which an AlertRule fires for
                    one workload.
                  properties:
                    since:
                      description: Since is the time at which the alert started to
                        fire.
                      format: date-time
                      type: string
                    uid:
                      description: UID is the UID of the workload's object.
                      type: string
                    value:
                      description: Value is the workload's value with its unit, at
                        the time of the notification.
                      type: string
                    workload:
                      description: Workload is the workload's name with its kind,
                        such as service/shop.
                      type: string
                  required:
                  - since
                  - uid
                  - workload
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              message:
                description: Message explains the state, and reports failed deliveries.
                type: string
              notifications:
                description: Notifications lists the latest notifications, newest
                  first.
                items:
                  description: AlertNotification is a message about an AlertRule,
                    with the result of each delivery.
                  properties:
                    alerts:
                      description: Alerts lists the alerts that the message is about.
                      items:
                        description: Alert is a period during which an AlertRule fires
                          for one workload.
                        properties:
                          since:
                            description: Since is the time at which the alert started
                              to fire.
                            format: date-time
                            type: string
                          uid:
                            description: UID is the UID of the workload's object.
                            type: string
                          value:
                            description: Value is the workload's value with its unit,
                              at the time of the notification.
                            type: string
                          workload:
                            description: Workload is the workload's name with its
                              kind, such as service/shop.
                            type: string
                        required:
                        - since
                        - uid
                        - workload
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    deliveries:
                      description: Deliveries has one entry for each mail recipient,
                        and for each other channel.
                      items:
                        description: AlertDelivery is the delivery of a notification
                          to one destination.
                        properties:
                          attempts:
                            description: Attempts is the number of attempts so far.
                            format: int32
                            type: integer
                          channel:
                            description: Channel is the name of the channel.
                            type: string
                          message:
                            description: Message is the error of the last attempt.
                            type: string
                          recipient:
                            description: Recipient is the mail address, if the channel
                              sends mail.
                            type: string
                          result:
                            description: Result is Pending, Sent or Failed.
                            type: string
                          time:
                            description: Time is the time of the last attempt.
                            format: date-time
                            type: string
                        required:
                        - channel
                        - result
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    id:
                      description: ID identifies the message. A repeated message has
                        the same ID.
                      type: string
                    time:
                      description: Time is the time at which the message was created,
                        or last repeated.
                      format: date-time
                      type: string
                    type:
                      description: Type is Firing, Resolved or Test.
                      type: string
                  required:
                  - id
                  - time
                  - type
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  the status describes.
                format: int64
                type: integer
              silencedUntil:
                description: SilencedUntil is the end of the silence that is in effect.
                format: date-time
                type: string
              state:
                description: State is OK, Pending, Firing, NoData, Unavailable or
                  Invalid.
                type: string
              test:
                description: Test is the value of spec.test for which a test notification
                  has been added.
                format: int64
                type: integer
              value:
                description: |-
                  Value is the current value with its unit. If the rule selects several workloads, it is the highest value, or the
                  lowest value if the comparison is Below.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the name of an AlertRule can have at most 63 characters
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
