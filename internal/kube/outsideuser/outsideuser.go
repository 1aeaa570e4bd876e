// Package outsideuser defines how muster-api presents the users that the cluster cannot authenticate itself.
package outsideuser

const (
	// Name is the user that is impersonated for all such callers. Their permissions come from their groups, so the server needs
	// permission to impersonate only one user.
	Name = "muster-api:outside"
	// RealName is the extra user field with the caller's own name, for audit logs.
	RealName = "muster.sh/user"
)
