package gang

// Pool is a set of interchangeable nodes: the nodes of one flavor, and for pods with GPUs also of one GPU model.
type Pool struct {
	// Flavor is empty for the nodes that match no flavor.
	Flavor string
	// GPUModel applies only if OneModel is set. It is empty for the nodes that do not report their model.
	GPUModel string
	OneModel bool
}

// Has reports whether a node with the given flavor and GPU model is in the pool. A nil Pool has all nodes.
func (p *Pool) Has(flavor, model string) bool {
	return p == nil || p.Flavor == flavor && (!p.OneModel || p.GPUModel == model)
}

// Outside returns the constraint that excludes a node of the given flavor that is not in the pool.
func (p *Pool) Outside(flavor string) Constraint {
	switch p.Flavor {
	case flavor:
		return "another GPU model"
	case "":
		return "another flavor"
	}
	return Constraint(notOfFlavor + p.Flavor)
}
