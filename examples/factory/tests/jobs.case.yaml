name: pieces count in the hour in which they were made
arrival_by: time
inputs:
  production:
    - {job: j1, pieces: 40, time: "2026-01-02T03:10:00Z"}
    - {job: j1, pieces: "25", time: "2026-01-02T04:00:00Z"}
    - {job: j1, pieces: 7, time: "2026-01-02T04:00:01Z"}
expect:
  pieces:
    - {job: j1, windowEnd: "2026-01-02T04:00:00Z", pieces: 65}
    - {job: j1, windowEnd: "2026-01-02T05:00:00Z", pieces: 7}
