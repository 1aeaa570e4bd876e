# Two workers learn the weight in y = 3x together, each from its own data.
apiVersion: kubeflow.org/v1
kind: TFJob
metadata: {name: train}
spec:
  tfReplicaSpecs:
    Worker:
      replicas: 2
      template:
        spec:
          containers:
          - name: tensorflow
            image: docker.io/tensorflow/tensorflow:2.20.0
            resources: {requests: {cpu: 2, memory: 1Gi}}
            command:
            - python
            - -c
            - |
              import tensorflow as tf

              strategy = tf.distribute.MultiWorkerMirroredStrategy()  # reads TF_CONFIG
              with strategy.scope():
                  weight = tf.Variable(0.0, aggregation=tf.VariableAggregation.MEAN)

              def step() -> None:
                  x = tf.random.normal([64])
                  with tf.GradientTape() as tape:
                      loss = tf.reduce_mean((weight * x - 3 * x) ** 2)
                  weight.assign_sub(0.1 * tape.gradient(loss, weight))

              for _ in range(100):
                  strategy.run(step)
              print(f"weight: {weight.numpy():.2f}")
