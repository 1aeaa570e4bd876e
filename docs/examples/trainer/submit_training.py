"""Submits a function as a TrainJob with Kubeflow's SDK, and prints its log."""

from kubeflow.trainer import CustomTrainer, TrainerClient


def train() -> None:
    import torch
    import torch.distributed as dist

    dist.init_process_group("gloo")
    total = torch.tensor(1)
    dist.all_reduce(total)
    print(f"{total} workers took part")
    dist.destroy_process_group()


client = TrainerClient()
name = client.train(runtime="torch-muster", trainer=CustomTrainer(func=train, num_nodes=2, resources_per_node={"cpu": 1}))
client.wait_for_job_status(name, timeout=3600)  # The time includes the wait in the queue.
print(*client.get_job_logs(name), sep="\n")
