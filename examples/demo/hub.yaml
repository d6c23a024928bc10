name: demo
# Devices send these fields, but their type does not declare them.
external: [field/site, field/time]
