"""Trains a model on all workers, and saves it to /results."""

import torch
import torch.distributed as dist

import model

dist.init_process_group("gloo")
network = torch.nn.parallel.DistributedDataParallel(model.build())
optimizer = torch.optim.SGD(network.parameters(), lr=0.05)
for step in range(1, 101):
    inputs, targets = model.batch()
    loss = torch.nn.functional.mse_loss(network(inputs), targets)
    optimizer.zero_grad()
    loss.backward()
    optimizer.step()
    if dist.get_rank() == 0 and step in (1, 100):
        print(f"step {step} loss {loss.item():.4f}")
if dist.get_rank() == 0:
    torch.save(network.module.state_dict(), "/results/model.pt")
dist.destroy_process_group()
