// Package bodies limits the memory that request bodies take. [Read] charges a body to a shared pool
// as its bytes arrive, and [JSONValues] measures a JSON text before the text is decoded.
package bodies
