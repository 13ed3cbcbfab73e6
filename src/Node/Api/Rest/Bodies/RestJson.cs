using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using WebEtcd.Logic.Runs;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <summary>
/// The JSON bodies of <c>/api/v1</c>. Routes send these types, and the OpenAPI document takes its schemas from them. Members are written in the order of
/// their declaration, and null ones are left out. Only metadata is generated, because generated writers cannot pause in a large response.
/// A body that wraps another object is a struct: for a class, metadata would also be generated for the parameters of its constructor.
/// </summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ProblemBody))]
[JsonSerializable(typeof(WrittenKeyBody))]
[JsonSerializable(typeof(DeletedKeysBody))]
[JsonSerializable(typeof(KeyListBody))]
[JsonSerializable(typeof(TxnResultBody))]
[JsonSerializable(typeof(WatchEventBody))]
[JsonSerializable(typeof(KeyWatchersBody))]
[JsonSerializable(typeof(NotSentBody))]
[JsonSerializable(typeof(ChangeListBody))]
[JsonSerializable(typeof(LeaseBody))]
[JsonSerializable(typeof(LeaseListBody))]
[JsonSerializable(typeof(RevokedLeaseBody))]
[JsonSerializable(typeof(ImportResultBody))]
[JsonSerializable(typeof(SearchResultBody))]
[JsonSerializable(typeof(NewReplacementBody))]
[JsonSerializable(typeof(ReplaceResultBody))]
[JsonSerializable(typeof(BackupListBody))]
[JsonSerializable(typeof(RestoreResultBody))]
[JsonSerializable(typeof(RunListBody))]
[JsonSerializable(typeof(RunResultBody))]
[JsonSerializable(typeof(ClusterBody))]
[JsonSerializable(typeof(CopyListBody))]
[JsonSerializable(typeof(ElectionListBody))]
[JsonSerializable(typeof(FindingListBody))]
[JsonSerializable(typeof(TestMessageBody))]
[JsonSerializable(typeof(SlowRequestListBody))]
[JsonSerializable(typeof(BusiestBody))]
[JsonSerializable(typeof(NewLimitBody))]
[JsonSerializable(typeof(LimitListBody))]
[JsonSerializable(typeof(RemovedLimitBody))]
[JsonSerializable(typeof(FollowStatusBody))]
[JsonSerializable(typeof(TakeOverStepBody))]
[JsonSerializable(typeof(NewTokenBody))]
[JsonSerializable(typeof(TokenListBody))]
[JsonSerializable(typeof(NewPasswordBody))]
[JsonSerializable(typeof(ChangedPasswordBody))]
internal sealed partial class RestJson : JsonSerializerContext
{
    private static readonly RestJson Readable = new(CreateOptions());
    private static readonly RestJson Converted = new(CreateOptions(new StoredKeyConverter(), new LongBytesConverter(), new LongTextConverter()));

    public static JsonTypeInfo<T> Of<T>() => Readable.Options.GetTypeInfo<T>();

    /// <summary>Writes the same text as <see cref="Of{T}"/> in less time, but does not describe the members of every type.</summary>
    public static JsonTypeInfo<T> ForResponse<T>() => Converted.Options.GetTypeInfo<T>();

    public static void Write<T>(Utf8JsonWriter json, T body) => JsonSerializer.Serialize(json, body, ForResponse<T>());

    /// <summary>The word of an enum's member in bodies and parameters.</summary>
    public static string WordOf(string memberName) => JsonNamingPolicy.CamelCase.ConvertName(memberName);

    private static JsonStringEnumConverter<T> WordsOf<T>()
        where T : struct, Enum => new(JsonNamingPolicy.CamelCase, allowIntegerValues: false);

    private static JsonSerializerOptions CreateOptions(params JsonConverter[] converters)
    {
        // HTML characters need no escaping, because browsers do not treat a response as a page.
        var options = new JsonSerializerOptions
        {
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
            Converters = { WordsOf<KeyAction>(), WordsOf<KeyIntent>(), WordsOf<FolderAction>(), WordsOf<CheckedFormat>(), WordsOf<StepLimit>() },
        };
        foreach (JsonConverter converter in converters)
        {
            options.Converters.Add(converter);
        }

        return options;
    }
}

/// <summary>
/// A key or a value that is valid UTF-8, written as a string without a copy. Other bytes go into a member whose name ends with 64, in base64.
/// </summary>
[JsonConverter(typeof(Utf8TextConverter))]
internal readonly record struct Utf8Text(ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Returns null if the bytes are not text.</summary>
    public static Utf8Text? Of(ReadOnlyMemory<byte> bytes) => Utf8.IsValid(bytes.Span) ? new Utf8Text(bytes) : null;

    /// <summary>Returns null if the bytes are text. A whole array, such as a key of the index, is not copied.</summary>
    public static byte[]? Otherwise(ReadOnlyMemory<byte> bytes) =>
        Utf8.IsValid(bytes.Span) ? null
        : MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> part) && part.Count == part.Array!.Length ? part.Array
        : bytes.ToArray();
}

internal sealed class Utf8TextConverter : JsonConverter<Utf8Text>
{
    public override Utf8Text Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("Only responses have this type.");

    public override void Write(Utf8JsonWriter writer, Utf8Text value, JsonSerializerOptions options) => LongStrings.WriteText(writer, value.Bytes);
}

/// <summary>An error (RFC 9457).</summary>
internal sealed record ProblemBody(
    [property: Described("The name of the HTTP status.")] string Title,
    [property: Described("The HTTP status.")] int Status,
    [property: Described("A stable word for programs, such as key_not_found.")] string Code,
    [property: Described("The cause and the next step, for people.")] string Detail,
    [property: Described("The first revision that a bulk operation has written before its error.")] long? FirstRevision,
    [property: Described("The last revision that a bulk operation has written before its error.")] long? LastRevision,
    [property: Described("The ID of a bulk operation that has written or skipped keys before its error, for its undo.")] string? Run,
    [property: Described("With the codes changed, keys_skipped and has_lease, the keys in question.")] IEnumerable<RunKeyBody>? Keys);

/// <summary>Explains a member of a body in the OpenAPI document.</summary>
/// <param name="values">The texts that a member of a request can have; none if it can have any, or is an enum.</param>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class DescribedAttribute(string text, params string[] values) : Attribute
{
    public const string Key = "The key, if it is valid UTF-8.";
    public const string Key64 = "The key in base64, if it is not valid UTF-8.";
    public const string DryRun = "True if the request has only planned, and has written nothing.";
    public const string Revision = "The revision at which the keys were read, before any write. Pass that of a dry run as 'unchangedSince'.";
    public const string Written = "The number of keys that were written or deleted.";
    public const string Skipped = "The number of keys that were left alone, because they changed during the request.";
    public const string Lines = "the lines of the difference, each after its sign: + or -, a space, or @ for omitted lines.";

    public string Text => text;

    public IReadOnlyList<string> Values => values;
}
