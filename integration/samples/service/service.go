// Package service has the manual's samples for a job that uses its service's config package and ORM.
package service

import (
	"context"
	"os"

	"github.com/solotick/solotick/integration/samples/service/config"
	"github.com/solotick/solotick/secret"
)

// LoadConfig passes a secret to the service's config package. The ARN has its own variable, because the next run needs it again.
func LoadConfig(ctx context.Context) (*config.Config, error) {
	password, err := secret.Get(ctx, "SMTP_SECRET")
	if err != nil {
		return nil, err
	}
	if err := os.Setenv("SMTP_PASSWORD", password); err != nil {
		return nil, err
	}
	return config.Load()
}
