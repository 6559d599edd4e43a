- route:
    from:
      uri: direct:work
      steps:
        - setBody: { simple: @body@ }
        @step@
        - setHeader: { name: id, xpath: { expression: /order/@id, resultType: java.lang.String } }
        - setHeader: { name: customer, xpath: { expression: /order/customer/text(), resultType: java.lang.String } }
        - filter:
            xpath: "/order/item[n > 7]"
            steps:
              - setBody: { simple: "${header.id} ${header.customer} bulk" }
