// Writes the table of fields with which the dashboard shows Kubernetes objects as YAML.
//
//   dotnet run build/KubernetesFields.cs -- src/Logic/Formatting/Kubernetes/fields.txt FOLDER...
//
// Each folder has checkouts of the public repositories kubernetes/api and kubernetes/apimachinery of one release; the newest comes first. Older releases add fields that
// were removed since, because old objects stay in the store of a cluster. Only names, numbers and kinds of fields are copied.
//
// The table: a line "= package apiVersion" begins a package, every other line is a message: its name, then its fields, as "number=name:type" and marks.
//   type    none: string; i integer; b boolean; d double; y bytes; else a message, with its package when that is another one
//   before  * a list, % a map by strings
//   after   + is shown if it is zero; ! is shown as null if it is missing; - is left out if it is empty
// A field without a name has no level of its own in YAML: its content takes the place of its message.
using System.Text;
using System.Text.RegularExpressions;

if (args.Length < 2)
{
    Console.Error.WriteLine("usage: dotnet run build/KubernetesFields.cs -- TABLE FOLDER...");
    return 2;
}

SortedDictionary<string, SortedDictionary<string, SortedDictionary<int, string>>> packages = new(StringComparer.Ordinal);
Dictionary<string, string> versions = [];
foreach (string release in args[1..])
{
    foreach (string proto in Directory.EnumerateFiles(release, "generated.proto", SearchOption.AllDirectories).Where(path => !path.Contains("testapigroup", StringComparison.Ordinal)).Order(StringComparer.Ordinal))
    {
        string text = File.ReadAllText(proto);
        string package = Short(Patterns.Package().Match(text).Groups[1].Value);
        GoTypes go = GoTypes.Read(Path.GetDirectoryName(proto)!);
        versions.TryAdd(package, go.ApiVersion(package));
        if (!packages.TryGetValue(package, out SortedDictionary<string, SortedDictionary<int, string>>? messages))
        {
            packages[package] = messages = new(StringComparer.Ordinal);
        }

        foreach (Match message in Patterns.Message().Matches(text))
        {
            string name = message.Groups["name"].Value;
            bool isOlder = messages.TryGetValue(name, out SortedDictionary<int, string>? fields);
            if (fields is null)
            {
                messages[name] = fields = [];
            }

            foreach (Match field in Patterns.Field().Matches(message.Groups["body"].Value))
            {
                int number = int.Parse(field.Groups["number"].Value);
                string described = go.Describe(name, number, field.Groups["name"].Value, TypeOf(field, package), field.Groups["label"].Value);

                // A field that newer releases have removed must not be shown as null in new objects.
                fields.TryAdd(number, $"{number}={(isOlder ? described.TrimEnd('!') : described)}");
            }
        }
    }
}

StringBuilder table = new();
foreach ((string package, SortedDictionary<string, SortedDictionary<int, string>> messages) in packages)
{
    table.Append("= ").Append(package).Append(' ').Append(versions[package]).Append('\n');
    foreach ((string name, SortedDictionary<int, string> fields) in messages)
    {
        table.Append(name).Append(' ').AppendJoin(' ', fields.Values).Append('\n');
    }
}

File.WriteAllText(args[0], table.ToString());
Console.WriteLine($"{packages.Values.Sum(messages => messages.Count)} messages of {packages.Count} packages, {table.Length / 1024} KiB");
return 0;

static string Short(string package) => Regex.Replace(package.TrimStart('.'), @"^k8s\.io\.(apimachinery\.pkg\.(apis\.|api\.|util\.)?|api\.)", "");

static string TypeOf(Match field, string package)
{
    string type = field.Groups["type"].Value;
    return type switch
    {
        "string" => "",
        "int32" or "int64" => "i",
        "bool" => "b",
        "double" => "d",
        "bytes" => "y",
        _ when type.Contains('.', StringComparison.Ordinal) && Short(type) is var full && full[..full.LastIndexOf('.')] != package => full,
        _ => type[(type.LastIndexOf('.') + 1)..],
    };
}

/// <summary>Facts that only the Go types have: the JSON names of the fields, and when they are left out.</summary>
internal sealed class GoTypes
{
    private readonly Dictionary<(string Type, int Number), (string GoType, string[] Json)> _fields = [];
    private readonly HashSet<string> _lists = [];
    private string? _group;

    public static GoTypes Read(string folder)
    {
        GoTypes types = new();
        foreach (string file in Directory.EnumerateFiles(folder, "*.go").Where(file => !file.EndsWith("_test.go", StringComparison.Ordinal) && !file.EndsWith(".pb.go", StringComparison.Ordinal)))
        {
            string text = File.ReadAllText(file);
            types._lists.UnionWith(Patterns.GoList().Matches(text).Select(match => match.Groups[1].Value));
            types._group ??= Patterns.GoGroup().Match(text) is { Success: true } group ? group.Groups[1].Value : null;
            foreach (Match type in Patterns.GoStruct().Matches(text))
            {
                foreach (Match field in Patterns.GoField().Matches(type.Groups["body"].Value))
                {
                    types._fields.TryAdd((type.Groups["name"].Value, int.Parse(field.Groups["number"].Value)), (field.Groups["type"].Value, field.Groups["json"].Value.Split(',')));
                }
            }
        }

        return types;
    }

    public string ApiVersion(string package) =>
        package.Split('.') is not [_, var version] || package.StartsWith("meta.", StringComparison.Ordinal) ? "-" : string.IsNullOrEmpty(_group) ? version : $"{_group}/{version}";

    public string Describe(string message, int number, string name, string type, string label)
    {
        string shape = label switch { "repeated" => "*", "optional" => "", _ => "%" };
        (string goType, string[] json) = _fields.GetValueOrDefault((message, number), ("", [name, "omitempty"]));

        // Named lists and quantities are messages only in protobuf.
        bool isWrapped = _lists.Contains(message) || message is "Quantity" or "QuantityValue";
        string shown = isWrapped || json[0].Length == 0 ? "" : json[0];
        bool isLeftOut = json.Contains("omitempty");
        bool isPointer = goType.StartsWith('*');
        bool isMessage = type.Length > 1;
        string mark = json.Contains("omitzero") ? "-"
            : shape.Length > 0 || isPointer ? (isLeftOut ? (isPointer && !isMessage ? "+" : "") : "!")
            : isMessage || isLeftOut ? "" : "+";
        return $"{shown}{(shape + type is { Length: > 0 } rest ? ":" + rest : "")}{mark}";
    }
}

/// <summary>Finds messages and fields in .proto files, and the tags of fields in Go files.</summary>
internal static partial class Patterns
{
    [GeneratedRegex(@"^package ([\w.]+);", RegexOptions.Multiline)]
    public static partial Regex Package();

    [GeneratedRegex(@"^message (?<name>\w+) \{(?<body>.*?)^\}", RegexOptions.Multiline | RegexOptions.Singleline)]
    public static partial Regex Message();

    [GeneratedRegex(@"^  (?:(?<label>optional|repeated) |(?<label>map)<string, )(?<type>[\w.]+)>? (?<name>\w+) = (?<number>\d+)", RegexOptions.Multiline)]
    public static partial Regex Field();

    [GeneratedRegex(@"^type (\w+) \[\]", RegexOptions.Multiline)]
    public static partial Regex GoList();

    [GeneratedRegex(@"GroupName\s*=\s*""([^""]*)""")]
    public static partial Regex GoGroup();

    [GeneratedRegex(@"^type (?<name>\w+) struct \{(?<body>.*?)^\}", RegexOptions.Multiline | RegexOptions.Singleline)]
    public static partial Regex GoStruct();

    [GeneratedRegex(@"^\s+(?:\w+[ \t]+)?(?<type>[\w.*\[\]]+)[ \t]+`json:""(?<json>[^""]*)""[^`]*?[ \t]protobuf:""\w+,(?<number>\d+)", RegexOptions.Multiline)]
    public static partial Regex GoField();
}
