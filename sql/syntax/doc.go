// Package syntax reads and writes the text of gemello's SQL (semantics 13), also in PostgreSQL's dialect.
// Package sql decides what the text means. This package evaluates nothing, and knows no record or plan.
//
//   - A [Lexer] cuts a text into tokens. The PostgreSQL port gets the same tokens from [PostgresLexemes], so
//     quotes and comments mean the same in every kind of statement.
//   - [Parse] turns a text into a [Script], which is a tree of [Select] and [Expr] nodes. Most constructs of
//     other dialects become nodes that the dialect has anyway, and the others become a [Call].
//   - [Rewrite] and [FindExpr] copy and search expressions.
//   - A [Printer] writes nodes as text again, in one spelling.
//   - An [Error] or a [Warning] names a place in the text. The compiler uses these types, too.
//
// The compiler works by rewriting the tree, so the tree also has nodes and fields that the parser never
// sets, such as [Operation]. Those are plain data.
//
// The ids of stored pipelines are hashes of what the printer writes. So for a text that a released build
// could run, neither the tree nor its spelling may change.
package syntax
