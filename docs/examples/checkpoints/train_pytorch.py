"""Trains with PyTorch under torchrun, and writes a checkpoint only on a preemption notice."""

from pathlib import Path

import torch
import torch.distributed as dist

import notice

STEPS = 1_000_000
CHECKPOINT = Path("checkpoint.pt")  # on a volume that all pods share


def all_have_notice() -> bool:
    """Pods see the notice at different times, but all ranks must stop after the same step."""
    count = torch.tensor(int(notice.given()))
    dist.all_reduce(count)
    return count.item() == dist.get_world_size()


dist.init_process_group("gloo")
model = torch.nn.parallel.DistributedDataParallel(torch.nn.Linear(512, 1))
optimizer = torch.optim.SGD(model.parameters(), lr=0.001, momentum=0.9)
step = 0
if CHECKPOINT.exists():
    state = torch.load(CHECKPOINT)
    model.load_state_dict(state["model"])
    optimizer.load_state_dict(state["optimizer"])
    step = state["step"]

while step < STEPS:
    batch = torch.randn(4096, 512)
    loss = torch.nn.functional.mse_loss(model(batch), batch.sum(1, keepdim=True))
    optimizer.zero_grad()
    loss.backward()
    optimizer.step()
    step += 1
    print(f"step {step} loss {loss.item():.4f}", flush=True)

    if all_have_notice():
        if dist.get_rank() == 0:
            # The rename keeps the previous checkpoint if the notice ends during the write.
            partial = CHECKPOINT.with_suffix(".partial")
            torch.save({"model": model.state_dict(), "optimizer": optimizer.state_dict(), "step": step}, partial)
            partial.replace(CHECKPOINT)
        dist.barrier()  # No rank may report the checkpoint before it is complete.
        notice.report_checkpoint()

dist.destroy_process_group()
