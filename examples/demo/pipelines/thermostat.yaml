# An actor for each device decides when the device should heat.
name: thermostat
query_file: thermostat.sql
functions:
  thermostat: thermostat/thermostat.js
