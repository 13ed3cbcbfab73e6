using System.Collections.Frozen;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Google.Protobuf.Collections;
using WebEtcd.Node.Api.Counting;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Converts the JSON of a transaction to etcd's request. Errors name the place in the document.</summary>
internal static class TxnReader
{
    private static readonly UTF8Encoding Utf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>The members of the document, in the order of the request's fields.</summary>
    private static readonly string[] ListNames = ["if", "then", "else"];

    /// <summary>Counts the text, and holds the memory of its objects until the request ends.</summary>
    /// <exception cref="Shared.Errors.EtcdException">The transaction has too many operations, or does not fit.</exception>
    public static TxnRequest CountAndRead(ByteString body, HttpContext http, int maxTxnOps)
    {
        ReadOnlySpan<byte> text = Utf8TextOf(body);
        if (new RequestCounter(HttpBuffers.MemoryOf(http).Objects, maxTxnOps).AdmitJson(text, TxnRequest.Descriptor, ListNames) is { } objects)
        {
            http.Response.RegisterForDispose(objects);
        }

        return RequestOf(Parse(text));
    }

    /// <exception cref="ProblemException">The text is not a transaction.</exception>
    public static TxnRequest Read(ByteString body) => RequestOf(Parse(Utf8TextOf(body)));

    private static TxnRequest RequestOf(TxnDocument document)
    {
        TxnRequest request = new();
        for (int i = 0; i < document.If.Count; i++)
        {
            request.Compare.Add(ConditionOf(RequireElement(document.If[i], $"if[{i}]"), $"if[{i}]"));
        }

        AddSteps(request.Success, document.Then, "then");
        AddSteps(request.Failure, document.Else, "else");
        return request;
    }

    private static ReadOnlySpan<byte> Utf8TextOf(ByteString body) => JsonBody.ToUtf8(body.Memory, "bad_transaction").Span;

    private static TxnDocument Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, TxnJson.Default.TxnDocument) ?? throw Bad("body", "is null");
        }
        catch (JsonException e)
        {
            (string place, string reason) = TxnFault.Explain(e, body);
            throw Bad(place, reason);
        }
    }

    // The deserializer does not check lists for null elements.
    private static T RequireElement<T>(T? entry, string place)
        where T : class
        => entry ?? throw Bad(place, "is null");

    private static Compare ConditionOf(TxnCondition condition, string place)
    {
        Compare compare = new() { Key = BytesOf(condition.Key, condition.Key64, place, "key"), Result = ResultOf(condition.Is, place) };
        int targets = 0;
        if (condition.Exists is { } exists)
        {
            targets++;
            if (condition.Is != "=")
            {
                throw Bad(place, "has 'is', which 'exists' does not use");
            }

            compare = Preconditions.Exists(compare.Key, exists);
        }

        if (condition.Value is not null || condition.Value64 is not null)
        {
            targets++;
            (compare.Target, compare.Value) = (Compare.Types.CompareTarget.Value, BytesOf(condition.Value, condition.Value64, place, "value"));
        }

        if (condition.Revision is { } revision)
        {
            targets++;
            (compare.Target, compare.ModRevision) = (Compare.Types.CompareTarget.Mod, revision);
        }

        if (condition.CreateRevision is { } createRevision)
        {
            targets++;
            (compare.Target, compare.CreateRevision) = (Compare.Types.CompareTarget.Create, createRevision);
        }

        if (condition.Version is { } version)
        {
            targets++;
            (compare.Target, compare.Version) = (Compare.Types.CompareTarget.Version, version);
        }

        if (condition.Lease is { } lease)
        {
            targets++;

            // A key without a lease has the lease 0.
            (compare.Target, compare.Lease) = (Compare.Types.CompareTarget.Lease, lease == "0" ? 0 : LeaseText.Parse(lease));
        }

        return targets == 1 ? compare : throw Bad(place, "must have exactly one of exists, value, revision, createRevision, version, lease");
    }

    private static void AddSteps(RepeatedField<RequestOp> steps, IReadOnlyList<TxnStep> jsonSteps, string branch)
    {
        for (int i = 0; i < jsonSteps.Count; i++)
        {
            steps.Add(StepOf(RequireElement(jsonSteps[i], $"{branch}[{i}]"), $"{branch}[{i}]"));
        }
    }

    private static RequestOp StepOf(TxnStep step, string place)
    {
        ByteString key = BytesOf(step.Key, step.Key64, place, "key");
        ByteString end = step.Prefix ? ByteString.CopyFrom(KeyRange.EndOfPrefix(key.Span)) : ByteString.Empty;
        bool hasPutOnly = step.Value is not null || step.Value64 is not null || step.Lease is not null;
        switch (step.Op)
        {
            case "put" when step is { Prefix: false, Limit: 0 }:
                long lease = step.Lease is { } id ? LeaseText.Parse(id) : 0;
                return new RequestOp { RequestPut = new PutRequest { Key = key, Value = BytesOf(step.Value, step.Value64, place, "value"), Lease = lease } };
            case "get" when !hasPutOnly && step.Limit >= 0:
                // An empty prefix means all keys, which etcd writes as a zero byte.
                key = step.Prefix && key.IsEmpty ? ByteString.CopyFrom(0) : key;
                return new RequestOp { RequestRange = new RangeRequest { Key = key, RangeEnd = end, Limit = step.Limit } };
            case "delete" when !hasPutOnly && step.Limit == 0:
                return new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key, RangeEnd = end } };
            case "put" or "get" or "delete":
                throw Bad(place, $"has a member that {step.Op} does not take; put takes value and lease, get takes prefix and limit, delete takes prefix");
            default:
                throw Bad(place, "has no 'op' that is get, put or delete");
        }
    }

    private static Compare.Types.CompareResult ResultOf(string sign, string place) => sign switch
    {
        "=" => Compare.Types.CompareResult.Equal,
        "!=" => Compare.Types.CompareResult.NotEqual,
        "<" => Compare.Types.CompareResult.Less,
        ">" => Compare.Types.CompareResult.Greater,
        _ => throw Bad(place, $"has '{sign}' as 'is'; it is one of = != < >"),
    };

    private static ByteString BytesOf(string? text, string? base64, string place, string name)
    {
        if (text is null == base64 is null)
        {
            throw Bad(place, text is null ? $"must have {name} or {name}64" : $"must have {name} or {name}64, but not both");
        }

        try
        {
            return text is not null ? ByteString.CopyFrom(text, Utf8) : ByteString.CopyFrom(Base64Text.Decode(base64) ?? throw new FormatException());
        }
        catch (Exception e) when (e is FormatException or EncoderFallbackException)
        {
            throw Bad(place, text is null ? $"has a {name}64 that is not base64" : $"has a {name} that is not valid text; send bytes as {name}64");
        }
    }

    private static ProblemException Bad(string place, string reason) => new(400, "bad_transaction", $"{place} {reason}.");
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(TxnDocument))]
internal sealed partial class TxnJson : JsonSerializerContext;

/// <summary>The JSON of a transaction. The generated reader would replace the defaults of init-only properties.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TxnDocument
{
    public IReadOnlyList<TxnCondition> If { get; set; } = [];

    public IReadOnlyList<TxnStep> Then { get; set; } = [];

    public IReadOnlyList<TxnStep> Else { get; set; } = [];
}

/// <summary>One operation.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TxnStep
{
    [Described("What the step does.", "put", "get", "delete")]
    public string? Op { get; set; }

    public string? Key { get; set; }

    /// <summary>The key in base64, if it is not text.</summary>
    public string? Key64 { get; set; }

    /// <summary>For get and delete: selects all keys that begin with the key.</summary>
    public bool Prefix { get; set; }

    /// <summary>For get: maximum number of keys to return; 0 for all.</summary>
    public int Limit { get; set; }

    /// <summary>For put: the value as text.</summary>
    public string? Value { get; set; }

    /// <summary>For put: the value in base64, if it is not text.</summary>
    public string? Value64 { get; set; }

    /// <summary>For put: the key's lease.</summary>
    public string? Lease { get; set; }
}

/// <summary>One condition: a key, and exactly one of its properties.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TxnCondition
{
    public string? Key { get; set; }

    /// <summary>The key in base64, if it is not text.</summary>
    public string? Key64 { get; set; }

    [Described("The comparison; default =.", "=", "!=", "<", ">")]
    public string Is { get; set; } = "=";

    public bool? Exists { get; set; }

    public string? Value { get; set; }

    /// <summary>The value in base64, if it is not text.</summary>
    public string? Value64 { get; set; }

    /// <summary>Revision of the last change, as in <c>ETag</c>.</summary>
    public long? Revision { get; set; }

    public long? CreateRevision { get; set; }

    public long? Version { get; set; }

    public string? Lease { get; set; }
}

/// <summary>Explains why JSON is not a transaction. Names the JSON member, and the type that it must have.</summary>
internal static class TxnFault
{
    private const string TextType = "a string in quotes";
    private const string NumberType = "a whole number without quotes";
    private const string BooleanType = "true or false, without quotes";

    private static readonly FrozenDictionary<string, string> ExpectedTypes = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["if"] = "a list of conditions",
        ["then"] = "a list of steps",
        ["else"] = "a list of steps",
        ["op"] = TextType,
        ["is"] = TextType,
        ["key"] = TextType,
        ["key64"] = TextType,
        ["value"] = TextType,
        ["value64"] = TextType,
        ["lease"] = TextType,
        ["exists"] = BooleanType,
        ["prefix"] = BooleanType,
        ["revision"] = NumberType,
        ["createRevision"] = NumberType,
        ["version"] = NumberType,
        ["limit"] = NumberType,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private static readonly TxnJson WithRepeatedMembers = new(new(TxnJson.Default.Options) { AllowDuplicateProperties = true });

    /// <returns>The place in the document, and the reason.</returns>
    public static (string Place, string Reason) Explain(JsonException error, ReadOnlySpan<byte> body)
    {
        // Only the text of an exception says that a member is repeated. That is the cause if the body has no other error.
        try
        {
            JsonSerializer.Deserialize(body, WithRepeatedMembers.TxnDocument);
        }
        catch (JsonException other)
        {
            return ExplainOther(other);
        }

        return (PlaceOf(error), $"comes more than once{LineOf(error)}; put all conditions or steps into one list, each in its own braces");
    }

    private static string LineOf(JsonException error) => error.LineNumber is { } number ? $" (line {number + 1})" : "";

    private static string PlaceOf(JsonException error) => error.Path is { Length: > 2 } path ? path[2..] : "";

    private static (string Place, string Reason) ExplainOther(JsonException error)
    {
        string line = LineOf(error);
        string place = PlaceOf(error);

        // With an inner JsonException the text is not valid JSON; otherwise a type is wrong.
        if (error.InnerException is JsonException)
        {
            return ("body", $"is not valid JSON{(place.Length > 0 ? $" at {place}" : "")}{line}");
        }

        if (place.Length == 0)
        {
            return ("body", $"must be an object with if, then and else, as /swagger shows{line}");
        }

        if (place.EndsWith(']'))
        {
            return (place, $"must be an object{line}");
        }

        (string owner, JsonTypeInfo type) = place.Split('[') switch
        {
            ["if", _, ..] => ("a condition", TxnJson.Default.TxnCondition),
            ["then" or "else", _, ..] => ("a step", TxnJson.Default.TxnStep),
            _ => ("a transaction", (JsonTypeInfo)TxnJson.Default.TxnDocument),
        };
        string[] members = [.. type.Properties.Select(static member => member.Name)];
        string name = place[(place.LastIndexOf('.') + 1)..];
        return members.Contains(name)
            ? (place, $"must be {ExpectedTypes[name]}{line}")
            : (place, $"is unknown; {owner} has {string.Join(", ", members)}{line}");
    }
}
