package cdk

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"
)

// droppedSettings returns the fields and tags that a deployment's Hosting sets, and a job's own
// Hosting does not. A setting with a different value is an override, and is not returned.
func droppedSettings(shared, own Hosting) (names []string) {
	for field, value := range reflect.ValueOf(shared).Fields() {
		ownValue := reflect.ValueOf(own).FieldByIndex(field.Index)
		if field.Name != "Tags" && isSet(value) && !isSet(ownValue) {
			names = append(names, field.Name)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(shared.Tags)) {
		if _, kept := own.Tags[key]; !kept {
			names = append(names, fmt.Sprintf("Tags[%q]", key))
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

	message := fmt.Sprintf("job %q has its own Hosting, which drops these settings of the deployment: %s. To keep them, give the job a copy of the deployment's Hosting with a separate Tags map, and change the copy.",
		j.Spec.Name, strings.Join(settings, ", "))
	awscdk.Annotations_Of(j.Construct).AddInfoV2(jsii.String("solotick:"+j.Spec.Name+":hosting"), &message)
}
