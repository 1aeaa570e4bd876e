package sparkspec

import "github.com/kubeflow/spark-operator/v2/api/v1beta2"

// Airflow waits for a driver only while the state is absent or SUBMITTED. A status message needs a state, so an
// application that waits for its first driver is stored as SUBMITTED.

// State returns the state of an application. Unlike the stored state, it is empty until the first driver exists.
func State(status *v1beta2.SparkApplicationStatus) v1beta2.ApplicationStateType {
	if status.AppState.State == v1beta2.ApplicationStateSubmitted && status.ExecutionAttempts == 0 && status.AppState.ErrorMessage != "" {
		return v1beta2.ApplicationStateNew
	}
	return status.AppState.State
}

// StoredState is the inverse of State.
func StoredState(status *v1beta2.SparkApplicationStatus) v1beta2.ApplicationStateType {
	if status.AppState.State == v1beta2.ApplicationStateNew && status.ExecutionAttempts == 0 && status.AppState.ErrorMessage != "" {
		return v1beta2.ApplicationStateSubmitted
	}
	return status.AppState.State
}
