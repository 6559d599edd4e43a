routes: [shipping.yaml]
properties: { port: 9947 }
tests:
  - name: the order comes back as a parcel
    do:
      - advance: 20s
    expect: { log: [parcel with tea] }
