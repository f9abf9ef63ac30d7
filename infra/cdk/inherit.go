package cdk

import (
	"fmt"
	"maps"
	"reflect"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"
)

// inherit returns a job's Hosting within a deployment that has the shared Hosting.
func (h Hosting) inherit(shared Hosting) Hosting {
	if reflect.ValueOf(h).IsZero() {
		return shared
	}

	if h.EncryptionKey == nil {
		h.EncryptionKey = shared.EncryptionKey
	}
	if h.PermissionsBoundary == nil {
		h.PermissionsBoundary = shared.PermissionsBoundary
	}

	tags := map[string]string{}
	maps.Copy(tags, shared.Tags)
	maps.Copy(tags, h.Tags)
	h.Tags = tags
	return h
}

// droppedSettings returns the fields that a deployment's Hosting sets, and a job's Hosting does not.
// A setting with a different value is an override, and is not returned.
func droppedSettings(shared, own Hosting) (names []string) {
	for field, value := range reflect.ValueOf(shared).Fields() {
		if isSet(value) && !isSet(reflect.ValueOf(own).FieldByIndex(field.Index)) {
			names = append(names, field.Name)
		}
	}
	return names
}

func isSet(setting reflect.Value) bool {
	if setting.Kind() == reflect.Slice {
		return setting.Len() > 0
	}
	return !setting.IsZero()
}

// reportDropped prints the job's dropped settings at synthesis. It adds an info, because a warning
// would fail `cdk deploy --strict` for an existing stack.
func (j *SingletonJob) reportDropped(settings []string) {
	if len(settings) == 0 {
		return
	}

	message := fmt.Sprintf("job %q has its own Hosting, which drops these settings of the deployment: %s. To keep them, give the job a copy of the deployment's Hosting, and change the copy.",
		j.Spec.Name, strings.Join(settings, ", "))
	awscdk.Annotations_Of(j.Construct).AddInfoV2(jsii.String("solotick:"+j.Spec.Name+":hosting"), &message)
}
