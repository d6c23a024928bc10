name: temperature-by-site
query_file: temperature-by-site.sql
delay: 3s
on_late: side_output
on_out_of_order: side_output
