// Package config stands for a service's own package, which reads its settings from the environment.
package config

import (
	"errors"
	"os"
)

// Config holds the service's settings.
type Config struct{ SMTPPassword string }

// Load reads the settings.
func Load() (*Config, error) {
	c := &Config{SMTPPassword: os.Getenv("SMTP_PASSWORD")}
	if c.SMTPPassword == "" {
		return nil, errors.New("SMTP_PASSWORD is required")
	}
	return c, nil
}
