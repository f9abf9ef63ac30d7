//go:build postgres

package samples

import (
	"context"
	"database/sql/driver"
	"errors"
	"testing"

	"gorm.io/gorm"

	"github.com/solotick/solotick/lockkit/fence"
)

// A cart is a GORM model with an association and a hook.
type cart struct {
	ID, Total, Fence int64
	Lines            []cartLine `gorm:"foreignKey:CartID"`
}

type cartLine struct{ ID, CartID int64 }

type cartAudit struct{ ID int64 }

func (*cart) AfterUpdate(tx *gorm.DB) error { return tx.Create(&cartAudit{}).Error }

// updateStaleCart makes a guarded write to cart 1 with a stale token.
func updateStaleCart(ctx context.Context, carts *gorm.DB) error {
	guard := fence.Column{Name: "fence"}
	result := carts.WithContext(ctx).
		Where("id = ?", 1).
		Where(guard.Admits("CAST(? AS bigint)"), staleToken, staleToken).
		Updates(map[string]any{"total": 5, "fence": staleToken})
	if result.Error != nil {
		return result.Error
	}

	changed := driver.RowsAffected(result.RowsAffected)
	return guard.Check(ctx, carts.Statement.ConnPool, changed, "cart", staleToken, "SELECT fence FROM carts WHERE id = 1")
}

func TestPostgresStaleGORMWriteWithAssociationAndHook(t *testing.T) {
	for name, test := range map[string]struct {
		write     func(ctx context.Context, db *gorm.DB, loaded *cart) error
		staleRows int64 // in the association's table, and in the hook's table
	}{
		"Table": {write: func(ctx context.Context, db *gorm.DB, _ *cart) error {
			return updateStaleCart(ctx, db.Table("carts"))
		}},
		"Model in Transaction": {write: func(ctx context.Context, db *gorm.DB, loaded *cart) error {
			return db.Transaction(func(tx *gorm.DB) error { return updateStaleCart(ctx, tx.Model(loaded)) })
		}},
		// This is the mistake that docs/fencing.md warns of. Do not copy it.
		"Model alone": {staleRows: 1, write: func(ctx context.Context, db *gorm.DB, loaded *cart) error {
			return updateStaleCart(ctx, db.Model(loaded))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			db := newBank(t, "pgx", "").openGORM()
			must(t, db.AutoMigrate(&cart{}, &cartLine{}, &cartAudit{}))
			loaded := &cart{ID: 1, Lines: []cartLine{{ID: 1}}}
			must(t, db.Create(loaded).Error)

			// The old holder stalls, and a new holder empties the cart.
			must(t, db.Exec("UPDATE carts SET fence = ?", currentToken).Error)
			must(t, db.Exec("DELETE FROM cart_lines").Error)

			if err := test.write(t.Context(), db, loaded); !errors.Is(err, fence.ErrStale) {
				t.Errorf("got %v, want ErrStale", err)
			}
			for _, table := range []string{"cart_lines", "cart_audits"} {
				var rows int64
				must(t, db.Table(table).Count(&rows).Error)
				if rows != test.staleRows {
					t.Errorf("%s has %d rows, want %d", table, rows, test.staleRows)
				}
			}
		})
	}
}
