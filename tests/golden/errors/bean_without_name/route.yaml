- beans:
    - type: drom.memoryIdempotentRepository
      factoryMethod:
        0: 100
