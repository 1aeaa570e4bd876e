package budget

import "context"

// Scoped runs a step of a request with a lease of its own, which has the same owner as the request's lease and is
// closed when the step returns. Use Scoped to read a long list page by page.
func Scoped(ctx context.Context, step func(context.Context) error) error {
	if outer := From(ctx); outer != nil {
		inner := outer.pool.Open(outer.owner)
		defer inner.Close()
		ctx = With(ctx, inner)
	}
	return step(ctx)
}
