using System.Buffers.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Counting;

/// <summary>Counts the objects that a decoder would build of a JSON request, up to its first error of syntax.</summary>
internal ref struct JsonCount
{
    /// <summary>The share for requests has room for the copies of a token of this length, such as the largest usual value in base64.</summary>
    public const int FreeTokenBytes = 4 << 20;

    /// <summary>Maximum nesting depth of JSON brackets, as in etcd.</summary>
    public const int MaxDepth = 10_000;

    /// <summary>A token that is not plain base64 becomes a string, which is copied twice to remove its escapes.</summary>
    private const int CopiesOfToken = 6;

    private readonly int _maxTxnOps;
    private Utf8JsonReader _reader;
    private long _tokenBytes;
    private bool _hasEnded;

    private JsonCount(ReadOnlySpan<byte> text, int maxTxnOps)
    {
        _reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = MaxDepth });
        _maxTxnOps = maxTxnOps;
    }

    /// <exception cref="EtcdException">A transaction has too many operations.</exception>
    public static long BytesOf(ReadOnlySpan<byte> text, MessageDescriptor type, string[]? rootNames, int maxTxnOps)
    {
        JsonCount json = new(text, maxTxnOps);
        long objectBytes = json.Read() ? json.CountMessage(type, rootNames, depth: 0).Bytes : 0;
        return objectBytes + json._tokenBytes;
    }

    private ObjectCount CountMessage(MessageDescriptor type, string[]? names, int depth)
    {
        ObjectCount.RequireDepth(depth);
        ObjectCount count = default;
        if (_reader.TokenType != JsonTokenType.StartObject)
        {
            Skip();
            return count;
        }

        while (Read() && _reader.TokenType == JsonTokenType.PropertyName)
        {
            FieldDescriptor? field = FindField(type, names);
            if (!Read(isBytes: field is { FieldType: FieldType.Bytes }))
            {
                break;
            }

            if (field is { IsRepeated: true } && _reader.TokenType == JsonTokenType.StartArray)
            {
                while (Read() && _reader.TokenType != JsonTokenType.EndArray)
                {
                    CountValue(ref count, field, depth);
                }
            }
            else if (field is { IsRepeated: false, FieldType: FieldType.Message })
            {
                CountValue(ref count, field, depth);
            }
            else
            {
                Skip();
            }
        }

        return count;
    }

    private void CountValue(ref ObjectCount count, FieldDescriptor field, int depth)
    {
        if (field.FieldType == FieldType.Message)
        {
            count.Add(ObjectCount.TxnListOf(field), CountMessage(field.MessageType, names: null, depth + 1), _maxTxnOps);
            return;
        }

        count.Bytes += field.FieldType is FieldType.String or FieldType.Bytes ? ObjectCount.BytesPerObject : ObjectCount.BytesPerNumber;
        Skip();
    }

    private readonly FieldDescriptor? FindField(MessageDescriptor type, string[]? names)
    {
        IList<FieldDescriptor> fields = type.Fields.InFieldNumberOrder();
        try
        {
            for (int i = 0; i < (names?.Length ?? fields.Count); i++)
            {
                if (names is null ? _reader.ValueTextEquals(fields[i].Name) || _reader.ValueTextEquals(fields[i].JsonName) : _reader.ValueTextEquals(names[i]))
                {
                    return fields[i];
                }
            }
        }
        catch (InvalidOperationException)
        {
            // The name has an unpaired surrogate, so it is unknown.
        }

        return null;
    }

    private void Skip()
    {
        if (_reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            int depth = _reader.CurrentDepth;
            while (Read() && _reader.CurrentDepth > depth)
            {
                // Reading counts the long tokens.
            }
        }
    }

    private bool Read(bool isBytes = false)
    {
        try
        {
            _hasEnded = _hasEnded || !_reader.Read();
        }
        catch (JsonException)
        {
            _hasEnded = true;
        }

        if (!_hasEnded && _reader.ValueSpan.Length > FreeTokenBytes && !(isBytes && IsPlainBase64(_reader.ValueSpan)))
        {
            _tokenBytes += (long)(_reader.ValueSpan.Length - FreeTokenBytes) * CopiesOfToken;
        }

        return !_hasEnded;
    }

    private readonly bool IsPlainBase64(ReadOnlySpan<byte> token) => _reader.TokenType == JsonTokenType.String && Base64.IsValid(token);
}
