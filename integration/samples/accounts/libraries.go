package accounts

import (
	"context"
	"database/sql"

	"github.com/jmoiron/sqlx"
	"gorm.io/gorm"
)

// Copy the function for your library, and use only its result in an operation. A query on db itself
// is never rolled back, and can deadlock the pool.

// BindGORM returns a session that uses an operation's transaction. Do not call its Begin or Commit.
func BindGORM(ctx context.Context, db *gorm.DB, tx *sql.Tx) *gorm.DB {
	session := db.WithContext(ctx) // copies Statement, which all requests would otherwise share
	session.Statement.ConnPool = tx
	return session
}

// BindSQLX wraps an operation's transaction. The result does not know the driver's placeholders, so
// its NamedExec and Rebind do not work. Write $1, or build the query with db.BindNamed.
//
// Create db with sqlx.NewDb(pool, "pgx"), where pool is the result of [Open].
func BindSQLX(db *sqlx.DB, tx *sql.Tx) *sqlx.Tx {
	return &sqlx.Tx{Tx: tx, Mapper: db.Mapper}
}
