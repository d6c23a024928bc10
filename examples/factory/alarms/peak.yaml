description: The machine draws more than 480 kW.
when: kWh > 120
clear: kWh < 100
timestamp_by: $time
