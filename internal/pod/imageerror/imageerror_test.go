package imageerror

import "testing"

func TestOnlyImageReasonsAreErrors(t *testing.T) {
	for reason, want := range map[string]bool{
		"ErrImagePull": true, "ImagePullBackOff": true, "InvalidImageName": true, "ErrImageNeverPull": true, "ImageInspectError": true,
		"RegistryUnavailable": true, "SignatureValidationFailed": true,
		"": false, "ContainerCreating": false, "CreateContainerError": false, "CrashLoopBackOff": false,
	} {
		if Is(reason) != want || (Describe(reason) != "") != want {
			t.Errorf("%q: Is returns %t, and Describe returns %q", reason, Is(reason), Describe(reason))
		}
	}
}
