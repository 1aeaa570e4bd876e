"""Trains as a worker of a TFJob, and writes a checkpoint only on a preemption notice."""

import tempfile

import tensorflow as tf

import notice

STEPS = 1_000_000
CHECKPOINTS = "checkpoints"  # on a volume that all pods share

strategy = tf.distribute.MultiWorkerMirroredStrategy()
with strategy.scope():
    weights = tf.Variable(tf.zeros([512, 1]), aggregation=tf.VariableAggregation.MEAN)
step = tf.Variable(0, dtype=tf.int64)
checkpoint = tf.train.Checkpoint(weights=weights, step=step)
checkpoint.restore(tf.train.latest_checkpoint(CHECKPOINTS))
# All workers must save, but only the checkpoint of worker 0 is kept.
directory = CHECKPOINTS if strategy.cluster_resolver.task_id == 0 else tempfile.mkdtemp()
manager = tf.train.CheckpointManager(checkpoint, directory, max_to_keep=2)


def descend() -> tf.Tensor:
    batch = tf.random.normal([4096, 512])
    with tf.GradientTape() as tape:
        loss = tf.reduce_mean((batch @ weights - tf.reduce_sum(batch, 1, keepdims=True)) ** 2)
    weights.assign_sub(0.01 * tape.gradient(loss, weights))
    return loss


@tf.function
def train_step() -> tf.Tensor:
    return strategy.reduce("MEAN", strategy.run(descend), axis=None)


@tf.function
def all_agree(vote: tf.Tensor) -> tf.Tensor:
    votes = strategy.run(lambda: tf.cast(vote, tf.float32))
    return strategy.reduce("SUM", votes, axis=None) == strategy.num_replicas_in_sync


while step < STEPS:
    loss = train_step()
    step.assign_add(1)
    print(f"step {int(step)} loss {float(loss):.4f}", flush=True)

    # Pods see the notice at different times, but all workers must stop after the same step.
    if all_agree(tf.constant(notice.given())):
        manager.save()
        notice.report_checkpoint()  # Muster waits for the reports of all pods.
