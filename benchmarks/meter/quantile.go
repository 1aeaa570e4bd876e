package meter

import (
	"cmp"
	"slices"
)

// Quantile returns the value below which a part of the values lie, without interpolation. It returns 0 if there are no values.
func Quantile[T cmp.Ordered](values []T, part float64) (quantile T) {
	if len(values) == 0 {
		return quantile
	}
	return slices.Sorted(slices.Values(values))[min(int(part*float64(len(values))), len(values)-1)]
}

// Median returns the middle value, or the mean of the two middle values. It returns 0 if there are no values.
func Median[T ~int64 | ~float64](values []T) T {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
