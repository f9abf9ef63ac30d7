// Package template holds the per-function CloudFormation template, which README.md describes.
//
// The template is frozen: it gets no new resources or permissions. Its stacks upgrade to each new
// observer and layer, which must therefore work with these permissions. infra/e2e tests that.
package template
