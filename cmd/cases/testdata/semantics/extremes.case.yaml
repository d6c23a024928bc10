# Semantics 15-K: the least, the greatest and the variance.
query: |
  SELECT k, MIN(x) AS low, MAX(x) AS high, VAR(x) AS var, VARP(x) AS varp INTO o FROM s GROUP BY k, TumblingWindow(minute, 1)
inputs:
  s: [{k: a, x: 9007199254740992}, {k: a, x: 9007199254740993}, {k: b, x: -5}, {k: b, x: 3}, {k: b, x: -7}]
cases:
  - name: integers
    ignore: [var, varp]
    expect:
      o: [{k: a, low: 9007199254740992, high: 9007199254740993}, {k: b, low: -7, high: 3}]
  - name: variance
    inputs:
      s: [{k: b, x: -5}, {k: b, x: 3}, {k: b, x: -7}]
    expect:
      o: [{k: b, low: -7, high: 3, var: 28.0, varp: 18.666666666666668}]
