description: A door contact, which reports each change.
devices: tags.kind = 'door'
fields:
  open: boolean
  battery: {type: number, unit: "%"}
drivers:
  - time: ts
