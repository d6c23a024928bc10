topic: bills
postgres: ${BILLING_URL}
table: bills
# With a key, a corrected bill replaces the earlier bill.
key: [deviceId, windowEnd]
