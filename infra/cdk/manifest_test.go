package cdk_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/contract/manifest"
)

func TestManifestParameterPaths(t *testing.T) {
	w := newWorld(t)
	var jobs []*cdk.SingletonJob
	for _, name := range []string{"a", "b", "c", "d"} {
		s := spec
		s.Name = name
		jobs = append(jobs, w.job(cdk.SingletonJobProps{Spec: s}))
	}
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: jobs}); err != nil {
		t.Fatal(err)
	}
	names := ""
	for _, r := range w.resources("AWS::SSM::Parameter") {
		name := r["Properties"].(map[string]any)["Name"].(string)
		if !strings.HasPrefix(name, manifest.Path("stack")+"/") {
			t.Errorf("a parameter has the name %s", name)
		}
		names += name
	}
	if !strings.Contains(names, "/01") || !strings.Contains(names, "/02") {
		t.Errorf("four jobs have the parameters %s", names)
	}
}

func TestNewManifestRejectsInvalidProps(t *testing.T) {
	w := newWorld(t)
	for want, p := range map[string]*cdk.ManifestProps{"Locks is nil": nil, "job 0 is nil": {Locks: w.locks, Jobs: []*cdk.SingletonJob{nil}}} {
		if err := cdk.NewManifest(w.stack, "Manifest", p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	mine := awslambda.NewFunction(w.stack, jsii.String("Mine"), &awslambda.FunctionProps{
		Runtime: awslambda.Runtime_PROVIDED_AL2023(), Handler: jsii.String("bootstrap"), Code: awslambda.Code_FromAsset(jsii.String(w.code), nil), Timeout: awscdk.Duration_Minutes(jsii.Number(5)),
	})
	j := w.job(cdk.SingletonJobProps{Function: mine}) // no FunctionLogs
	if err := cdk.NewManifest(w.stack, "Manifest", &cdk.ManifestProps{Locks: w.locks, Jobs: []*cdk.SingletonJob{j}}); err != nil {
		t.Error(err)
	}
}
