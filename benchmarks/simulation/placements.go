package simulation

// NodesOf returns the node of each pod of a running job.
func (s *Simulation) NodesOf(j *Job) []string {
	nodes := make([]string, len(j.members))
	for i, pod := range j.members {
		nodes[i] = s.placed[pod].node
	}
	return nodes
}
