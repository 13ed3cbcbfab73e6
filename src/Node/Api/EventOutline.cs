using System.Text.Unicode;
using Google.Protobuf;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api;

/// <summary>
/// An event with placeholders for its keys and values, if it is large. Its JSON is short, and <see cref="Fill"/> puts the real bytes back
/// without copying them. The JSON must have all keys and values in the order of the event's fields, and before any other free text.
/// </summary>
internal readonly struct EventOutline
{
    private static readonly ByteString TextPlaceholder = ByteString.CopyFromUtf8("~");

    /// <summary>Not valid UTF-8, so every API writes it in base64.</summary>
    private static readonly ByteString BinaryPlaceholder = ByteString.CopyFrom(0xff);

    private static readonly ByteString EncodedBinaryPlaceholder = ByteString.CopyFromUtf8(BinaryPlaceholder.ToBase64());

    private readonly List<TextPart>? _fields;

    /// <param name="showsText">Whether the API writes valid UTF-8 as text instead of base64.</param>
    public EventOutline(Event change, bool showsText)
    {
        _fields = QueuedEvents.IsLarge(change) ? [] : null;
        Event = _fields is null ? change : new Event
        {
            Type = change.Type,
            Kv = Shorten(change.Kv, showsText, _fields),
            PrevKv = change.PrevKv is null ? null : Shorten(change.PrevKv, showsText, _fields),
        };
    }

    public Event Event { get; }

    /// <summary>Returns the JSON of the whole event.</summary>
    /// <param name="json">The JSON of <see cref="Event"/>.</param>
    public IEnumerable<TextPart> Fill(ReadOnlyMemory<byte> json)
    {
        foreach (TextPart field in _fields ?? [])
        {
            ByteString placeholder = field.Encoding == PartEncoding.Escaped ? TextPlaceholder : EncodedBinaryPlaceholder;
            int start = json.Span.IndexOf(placeholder.Span);
            yield return new TextPart(json[..start]);
            yield return field;
            json = json[(start + placeholder.Length)..];
        }

        yield return new TextPart(json);
    }

    private static KeyValue Shorten(KeyValue pair, bool showsText, List<TextPart> fields)
    {
        KeyValue shortened = pair.Clone();
        shortened.Key = Shorten(pair.Key, showsText, fields);
        shortened.Value = Shorten(pair.Value, showsText, fields);
        return shortened;
    }

    private static ByteString Shorten(ByteString bytes, bool showsText, List<TextPart> fields)
    {
        if (bytes.IsEmpty)
        {
            return bytes;
        }

        bool isText = showsText && Utf8.IsValid(bytes.Span);
        fields.Add(new TextPart(bytes.Memory, isText ? PartEncoding.Escaped : PartEncoding.Base64));
        return isText ? TextPlaceholder : BinaryPlaceholder;
    }
}
