description: The meter has stopped uploading. Readings that are over 14 days late do not correct its bill.
devices: STARTSWITH(deviceId, 'meter-')
silent: 3d
