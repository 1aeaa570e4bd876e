package server

import (
	"path"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// schemaNames maps Go types to the names of their OpenAPI schemas, which become class names in generated clients.
// A type needs an entry if its name is unclear without its package.
//
// Name an anonymous Body with the tag nameHint. Other anonymous structs are listed here by huma's default name.
var schemaNames = map[string]string{
	"v1.Alternative": "GangAlternative",
	"v1.Booking":     "BookedStart",
	"v1.Ended":       "EndedGang",
	"v1.Extra":       "ElasticPods",
	"v1.Forecast":    "RuntimeForecast",
	"v1.Prediction":  "PlacementForecast",
	"v1.Held":        "NodeAllocation",
	"v1.Holder":      "GangAllocation",
	"v1.Object":      "ObjectReference",
	"v1.Occupant":    "WindowOccupant",
	"v1.Placing":     "PodPlacement",
	"v1.RuledOut":    "ExcludedNodes",
	"v1.Slot":        "GangSlot",
	"v1.Likely":      "LikelyStart",
	"v1.Start":       "StartPlan",
	"v1.Step":        "StartPlanStep",
	"v1.Window":      "WindowOccurrence",
	"v1.Zone":        "NUMAZone",

	"auth.Me": "CurrentUser",

	"script.Built":  "ScriptManifest",
	"script.Script": "ScriptJob",

	"jobs.Forecast": "StartForecast",
	"jobs.Indexes":  "JobIndexes",
	"jobs.Phase":    "JobPhase",
	"jobs.Template": "JobTemplate",

	"jobview.Timing": "ScheduleTiming",
	"joblog.Line":    "LogLine",
	"joblog.Message": "LogMessage",

	"kernels.Model":             "Kernel",
	"KernelSpecSpecStruct":      "KernelSpecFile",
	"WantedSessionKernelStruct": "SessionKernelRequest",

	"livy.AppInfo":   "LivyAppInfo",
	"livy.Batch":     "LivyBatch",
	"livy.Message":   "LivyMessage",
	"livy.Output":    "LivyStatementOutput",
	"livy.Session":   "LivySession",
	"livy.Statement": "LivyStatement",

	"notebooks.KeptHome":   "DeleteNotebookResponse",
	"notebooks.Profile":    "NotebookProfile",
	"notebookspec.Options": "NotebookOptions",

	"capacity.Line": "LoadSeries",
	"capacity.Load": "ClusterLoad",

	"progress.Count":    "ProgressCount",
	"progress.Progress": "JobProgress",
	"progress.Slow":     "SlowSparkTask",
	"progress.Stage":    "SparkStage",
	"progress.Stages":   "SparkStageList",

	"usage.Hours":  "ResourceHours",
	"usage.Item":   "UsageItem",
	"usage.Report": "UsageReport",
}

// newSchemaNamer returns a function that names the schemas of one API description. If two types have the same name,
// the later type is prefixed with its package.
func newSchemaNamer() func(t reflect.Type, hint string) string {
	known := map[string]reflect.Type{}
	return func(t reflect.Type, hint string) string {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		key := t.String()
		if t.Name() == "" {
			key = hint
		}
		name, listed := schemaNames[key]
		if !listed {
			name = huma.DefaultSchemaNamer(t, hint)
		}
		if other, taken := known[name]; taken && other != t && t.PkgPath() != "" {
			part := path.Base(t.PkgPath())
			name = strings.ToUpper(part[:1]) + part[1:] + name
		}
		known[name] = t
		return name
	}
}
