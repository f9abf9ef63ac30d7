//go:build postgres

package accounts

import (
	"database/sql"
	"errors"
	"net/http"
	"testing"

	"github.com/jmoiron/sqlx"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"

	"github.com/solotick/solotick/lockkit/fence"
)

// libraryDebits builds, for each library, an operation that takes 10 from an account.
var libraryDebits = map[string]func(*bank) operation{
	"GORM": func(b *bank) operation {
		db, err := gorm.Open(postgres.New(postgres.Config{Conn: b.db}))
		must(b.t, err)

		return func(r *http.Request, tx *sql.Tx, id int64) (any, error) {
			account := BindGORM(r.Context(), db, tx).Table("accounts").Where("id = ?", id)
			return id, account.Update("balance", gorm.Expr("balance - 10")).Error
		}
	},
	"sqlx": func(b *bank) operation {
		db := sqlx.NewDb(b.db, "pgx")

		return func(r *http.Request, tx *sql.Tx, id int64) (any, error) {
			query, args, err := db.BindNamed("UPDATE accounts SET balance = balance - 10 WHERE id = :id RETURNING balance", map[string]any{"id": id})
			if err != nil {
				return nil, err
			}

			var state accountState
			err = BindSQLX(db, tx).GetContext(r.Context(), &state, query, args...)
			return state, err
		}
	},
}

func failAfter(op operation) operation {
	return func(r *http.Request, tx *sql.Tx, id int64) (any, error) {
		_, err := op(r, tx, id)
		return nil, errors.Join(err, errors.New("failed after the write"))
	}
}

// serviceWith returns a service with another operation for entries.
func (b *bank) serviceWith(op operation) http.Handler {
	routes := http.NewServeMux()
	routes.Handle("POST /accounts/{id}/entries", fenced(&fence.SQLStore{DB: b.db}, op))
	return routes
}

func TestPostgresLibrariesUseFenceTransaction(t *testing.T) {
	for router, mount := range routers {
		for library, newDebit := range libraryDebits {
			t.Run(router+"/"+library, func(t *testing.T) {
				inBank(t, func(b *bank) {
					debit := newDebit(b)

					b.service = mount(b.serviceWith(failAfter(debit)))
					b.wantStatus(b.debit("1", currentToken), http.StatusInternalServerError)
					b.wantBalance(1, 100)

					b.service = mount(b.serviceWith(debit))
					b.debitAll()
				})
			})
		}
	}
}
