# golangci-lint v2. Import directions, pure packages, file sizes and the like
# are checked by internal/dev/lint, which needs nothing installed.
version: "2"
run:
  build-tags: [lives]
linters:
  default: none
  enable:
    - bodyclose
    - errcheck
    - errorlint
    - forbidigo
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - promlinter
    - sloglint
    - staticcheck
    - unconvert
    - unused
  settings:
    errcheck:
      # An error of these shows in the next call, or nothing could be done about it.
      exclude-functions:
        - (net.Conn).SetDeadline
        - (net.Conn).SetReadDeadline
        - (net.Conn).SetWriteDeadline
        - (net/http.ResponseWriter).Write
        - io.WriteString # to a hash or a response
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print(|f|ln)$
          msg: write to the writer that the caller passed; commands get theirs from main
        - pattern: ^(log\.|os\.Exit$)
          pkg: ^(log|os)$
          msg: return an error; only main ends the process, and logs go to the slog.Logger of Options
    misspell:
      ignore-rules: [mosquitto, nmae, pasttime]
    nolintlint:
      require-explanation: true
      require-specific: true
    sloglint:
      no-global: all
    staticcheck:
      # Its quick fixes are matters of taste.
      # S1005 is at odds with errcheck.
      # SA1008: Azure's clients look for some headers in a spelling of their own.
      checks: [all, -SA1008, -S1005, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF*]
  exclusions:
    # Close, Flush, Remove and what prints: their errors show elsewhere.
    presets: [std-error-handling]
    rules:
      - path: ^(cmd/gemello|bench/report|deploy/packaging|internal/dev/suite|test/docs|test/sdk/paho)/main\.go
        linters: [forbidigo]
      - path: _test\.go
        linters: [forbidigo]
      # The helpers of these tests close what they answer with.
      - path: (admission/https|uploads?|uploads_names|tail|batch|server|live_page)_test\.go
        linters: [bodyclose]
formatters:
  enable: [gofmt]
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
