name: cold-stores
