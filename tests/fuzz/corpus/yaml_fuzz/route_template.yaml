# camel-k: property=p='a b' env=E=1
- routeTemplate:
    id: t
    parameters: [{name: a}, {name: b, defaultValue: "{{a}}{{c}}"}, {name: c, defaultValue: "{{b}}"}]
    beans: [{name: r, type: "#class:x.Y({{a}}, 'b')", constructors: {0: z}}]
    route: {precondition: "${propertiesExist:a}", from: {uri: "direct:{{a}}", steps: [{log: "{{{{b}}}} {{!a}} {{aws:s#f:d@1}}"}]}}
- templatedRoute: {routeTemplateRef: t, prefixId: p, parameters: [{name: a, value: "{{p}}"}]}
