// Parse.exe FOLDER: parses batches of T-SQL with Microsoft's ScriptDom from FOLDER, by the grammar of SQL Server 2016.
// The batches on standard input end with a zero byte. Each gets a line of JSON: its syntax tree, or a text with its error.
using System;
using System.Collections;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;

[assembly: TypeForwardedTo(typeof(List<>)), TypeForwardedTo(typeof(Dictionary<,>)), TypeForwardedTo(typeof(HashSet<>)),
           TypeForwardedTo(typeof(Stack<>))]

static class Parse {
  const string Dom = "Microsoft.SqlServer.TransactSql.ScriptDom";
  static readonly StreamWriter Out = new StreamWriter(Console.OpenStandardOutput());
  static readonly Dictionary<Type, PropertyInfo[]> Members = new Dictionary<Type, PropertyInfo[]>();
  static Type fragment;

  static void Write(object value) {
    Type type = value.GetType();
    if (type.Name == "Identifier") {
      Write(type.GetProperty("Value").GetValue(value));
    } else if (type.Name == "MultiPartIdentifier" || type.Name == "SchemaObjectName") {
      Write(type.GetProperty("Identifiers").GetValue(value));
    } else if (fragment.IsInstanceOfType(value)) {
      if (!Members.ContainsKey(type))
        Members[type] = type.GetProperties().Where(one => one.DeclaringType != fragment && one.Name != "Item").ToArray();
      Out.Write("{\"is\":\"" + type.Name + "\"");
      foreach (PropertyInfo member in Members[type]) {
        object inner = member.GetValue(value);
        if (inner == null || false.Equals(inner) || (inner as IList)?.Count == 0) continue;
        Out.Write(",\"" + member.Name + "\":");
        Write(inner);
      }
      Out.Write('}');
    } else if (value is IList) {
      string comma = "";
      Out.Write('[');
      foreach (object inner in (IList)value) {
        Out.Write(comma);
        Write(inner);
        comma = ",";
      }
      Out.Write(']');
    } else {
      Out.Write('"');
      foreach (char c in value.ToString()) {
        if (c < ' ' || c == '"' || c == '\\') Out.Write("\\u{0:x4}", (int)c);
        else Out.Write(c);
      }
      Out.Write('"');
    }
  }

  static void Main(string[] args) {
    // The folder's netstandard.dll forwards to assemblies of .NET Core. Mono's own would take the 160 packages of mono-devel.
    AppDomain.CurrentDomain.AssemblyResolve += (sender, wanted) =>
        !wanted.Name.StartsWith("System.") ? null
        : wanted.Name.StartsWith("System.Linq") ? typeof(Enumerable).Assembly
        : wanted.Name.StartsWith("System.Collections,") ? typeof(Parse).Assembly
        : wanted.Name.StartsWith("System.Text.Regular") ? typeof(Uri).Assembly : typeof(object).Assembly;
    Assembly dom = Assembly.LoadFrom(Path.Combine(args[0], Dom + ".dll"));
    fragment = dom.GetType(Dom + ".TSqlFragment");
    object parser = Activator.CreateInstance(dom.GetType(Dom + ".TSql130Parser"), new object[] {true});
    Type errors = typeof(IList<>).MakeGenericType(dom.GetType(Dom + ".ParseError"));
    MethodInfo parse = parser.GetType().GetMethod("Parse", new[] {typeof(TextReader), errors.MakeByRefType()});
    string[] batches = new StreamReader(Console.OpenStandardInput(), Encoding.UTF8).ReadToEnd().Split('\0');
    foreach (string batch in batches.Take(batches.Length - 1)) {
      object[] call = {new StringReader(batch), null};
      object tree = parse.Invoke(parser, call);
      object error = ((IList)call[1]).Cast<object>().FirstOrDefault();
      Func<string, object> told = name => error.GetType().GetProperty(name).GetValue(error);
      Write(error == null ? tree : "line " + told("Line") + ": " + told("Message"));
      Out.WriteLine();
    }
    Out.Flush();
  }
}
