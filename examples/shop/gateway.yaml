# The gateway serves the page and passes requests on to the services.

- route:
    id: page
    from:
      uri: platform-http:/?httpMethodRestrict=GET&produces=text/html
      steps:
        - setBody: { constant: "resource:classpath:page.html" }

- route:
    id: about
    from:
      uri: platform-http:/about?httpMethodRestrict=GET
      steps:
        - setBody:
            json: { events: "{{shop.events:rabbitmq}}", console: "{{shop.console:}}" }

- routeTemplate:
    id: proxy
    parameters: [{ name: path }, { name: service }, { name: methods, defaultValue: GET }]
    from:
      uri: "platform-http:/{{path}}?httpMethodRestrict={{methods}}&consumes=application/json"
      steps:
        - to: "http://{{service}}/{{path}}?bridgeEndpoint=true&throwExceptionOnFailure=false"

- templatedRoute:
    routeId: orders
    routeTemplateRef: proxy
    parameters:
      - { name: path, value: orders }
      - { name: service, value: "{{shop.orders:localhost:8081}}" }
      - { name: methods, value: "GET,POST" }
- templatedRoute:
    routeId: warehouse
    routeTemplateRef: proxy
    parameters: [{ name: path, value: stock }, { name: service, value: "{{shop.warehouse:localhost:8082}}" }]
- templatedRoute:
    routeId: payments
    routeTemplateRef: proxy
    parameters: [{ name: path, value: revenue }, { name: service, value: "{{shop.payments:localhost:8083}}" }]
- templatedRoute:
    routeId: shipping
    routeTemplateRef: proxy
    parameters: [{ name: path, value: shipments }, { name: service, value: "{{shop.shipping:localhost:8084}}" }]
