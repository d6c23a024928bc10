package execution

// MaxRow limits the bytes of the key and the value of a pipeline's row, so that the row fits into a record.
const MaxRow = 900 << 10
