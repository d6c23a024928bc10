# Semantics 15-E, Azure's own illustration: which time counts for a record. Times are minutes
# past noon: e of the event, a of the arrival. Unlike in Azure, the records that are ahead do not
# advance the watermark (semantics 2.6).
late: 5m
out_of_order: 2m
early: 5m
on_early: drop
arrival_by: DATEADD(minute, a, '2000-01-01T12:00:00Z')
inputs:
  s:
    - {id: 1, e: 7, a: 7, d: d1}
    - {id: 2, e: 8, a: 8, d: d2}
    - {id: 3, e: 17, a: 11, d: d1}
    - {id: 4, e: 8, a: 13, d: d3}
    - {id: 5, e: 19, a: 16, d: d1}
    - {id: 6, e: 12, a: 17, d: d3}
    - {id: 7, e: 17, a: 18, d: d2}
    - {id: 8, e: 20, a: 19, d: d2}
    - {id: 9, e: 16, a: 21, d: d3}
    - {id: 10, e: 23, a: 22, d: d2}
    - {id: 11, e: 22, a: 24, d: d2}
    - {id: 12, e: 21, a: 27, d: d3}
cases:
  - name: shared
    query: |
      SELECT id, DATEDIFF(minute, '2000-01-01T12:00:00Z', System.Timestamp()) AS counts INTO o
      FROM s TIMESTAMP BY DATEADD(minute, e, '2000-01-01T12:00:00Z')
    expect:
      o:
        - {id: 1, counts: 7}
        - {id: 2, counts: 8}
        - {id: 4, counts: 8}
        - {id: 5, counts: 19}
        - {id: 6, counts: 12}
        - {id: 7, counts: 17}
        - {id: 8, counts: 20}
        - {id: 9, counts: 16}
        - {id: 10, counts: 23}
        - {id: 11, counts: 22}
        - {id: 12, counts: 22}
  - name: a timeline for each device
    query: |
      SELECT id, DATEDIFF(minute, '2000-01-01T12:00:00Z', System.Timestamp()) AS counts INTO o
      FROM s TIMESTAMP BY DATEADD(minute, e, '2000-01-01T12:00:00Z') OVER d
    expect:
      o:
        - {id: 1, counts: 7}
        - {id: 2, counts: 8}
        - {id: 4, counts: 8}
        - {id: 5, counts: 19}
        - {id: 6, counts: 12}
        - {id: 7, counts: 17}
        - {id: 8, counts: 20}
        - {id: 9, counts: 16}
        - {id: 10, counts: 23}
        - {id: 11, counts: 22}
        - {id: 12, counts: 22}
  - name: a device that is ahead moves no others
    early: 1h
    query: |
      SELECT id, DATEDIFF(minute, '2000-01-01T12:00:00Z', System.Timestamp()) AS counts INTO o
      FROM s TIMESTAMP BY DATEADD(minute, e, '2000-01-01T12:00:00Z')
    expect:
      o:
        - {id: 1, counts: 7}
        - {id: 2, counts: 8}
        - {id: 3, counts: 17}
        - {id: 4, counts: 8}
        - {id: 5, counts: 19}
        - {id: 6, counts: 12}
        - {id: 7, counts: 17}
        - {id: 8, counts: 20}
        - {id: 9, counts: 16}
        - {id: 10, counts: 23}
        - {id: 11, counts: 22}
        - {id: 12, counts: 22}
