# A device that you connect may send no time, so the query falls back on the arrival time.
name: temperature
query_file: temperature.sql
delay: 3s
on_late: side_output
on_out_of_order: side_output
