using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <summary>
/// Writes the same text as the metadata of <see cref="StoredKeyBody"/>, which a test checks. Lists have a thousand keys, and the
/// metadata boxes each one, validates its bytes twice and copies those that are not text. Declare a list of keys as an
/// <see cref="IEnumerable{T}"/>: the serializer would not flush between the items of an array or a <see cref="List{T}"/>.
/// </summary>
internal sealed class StoredKeyConverter : JsonConverter<StoredKeyBody>
{
    private static readonly JsonEncodedText Key = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText Key64 = JsonEncodedText.Encode("key64");
    private static readonly JsonEncodedText Value = JsonEncodedText.Encode("value");
    private static readonly JsonEncodedText Value64 = JsonEncodedText.Encode("value64");
    private static readonly JsonEncodedText Revision = JsonEncodedText.Encode("revision");
    private static readonly JsonEncodedText CreateRevision = JsonEncodedText.Encode("createRevision");
    private static readonly JsonEncodedText Version = JsonEncodedText.Encode("version");
    private static readonly JsonEncodedText Lease = JsonEncodedText.Encode("lease");

    public override StoredKeyBody Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("Only responses have this type.");

    public override void Write(Utf8JsonWriter writer, StoredKeyBody value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        WriteBytes(writer, Key, Key64, value.GetKeyBytes().Memory);
        if (value.GetValueBytes() is { } bytes)
        {
            WriteBytes(writer, Value, Value64, bytes.Memory);
        }

        writer.WriteNumber(Revision, value.Revision);
        writer.WriteNumber(CreateRevision, value.CreateRevision);
        writer.WriteNumber(Version, value.Version);
        if (value.Lease is { } lease)
        {
            writer.WriteString(Lease, lease);
        }

        writer.WriteEndObject();
    }

    private static void WriteBytes(Utf8JsonWriter writer, JsonEncodedText textName, JsonEncodedText base64Name, ReadOnlyMemory<byte> bytes)
    {
        if (Utf8.IsValid(bytes.Span))
        {
            writer.WritePropertyName(textName);
            LongStrings.WriteText(writer, bytes);
        }
        else
        {
            writer.WritePropertyName(base64Name);
            LongStrings.WriteBase64(writer, bytes);
        }
    }
}
