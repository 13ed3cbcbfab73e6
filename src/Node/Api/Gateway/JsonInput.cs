using System.Buffers;
using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Node.Api.Counting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>
/// Thrown if a request body is not valid JSON for its message type. The text names the field and the position, but never quotes a string: it may be a password.
/// </summary>
internal sealed class JsonDecodeException(string message) : Exception(message);

/// <summary>
/// Decodes a JSON request. The gateways of etcd 3.5 and 3.6 accept different forms; this decoder accepts both, which Google's JsonParser does not.
/// </summary>
internal ref partial struct JsonInput
{
    // etcd allows 128 nested transactions, each of which opens three brackets. The limit also protects the stack.
    private const int MaxMessageDepth = 390;

    private readonly ReadOnlySpan<byte> _body;
    private Utf8JsonReader _reader;

    private JsonInput(ReadOnlySpan<byte> body)
    {
        _body = body;
        _reader = new Utf8JsonReader(body, new JsonReaderOptions { MaxDepth = JsonCount.MaxDepth });
    }

    /// <summary>Decodes the first JSON value of a body and ignores further text. An empty body and <c>null</c> mean an empty message.</summary>
    /// <exception cref="JsonDecodeException">The body is not valid JSON for this message type.</exception>
    /// <exception cref="EtcdException">Transactions are nested too deeply.</exception>
    public static T Decode<T>(ReadOnlySpan<byte> body)
        where T : IMessage<T>, new()
    {
        T message = new();
        if (body.IndexOfAnyExcept(" \t\r\n"u8) < 0)
        {
            return message;
        }

        JsonInput input = new(body);
        try
        {
            input._reader.Read();
            if (input._reader.TokenType != JsonTokenType.Null)
            {
                input.ReadMessage(message, field: null);
            }

            return message;
        }
        catch (JsonException e)
        {
            string reason = e.Message.Split(" LineNumber:")[0];
            throw new JsonDecodeException($"json: (line {e.LineNumber + 1}:{e.BytePositionInLine + 1}): {reason}");
        }
    }

    private void ReadMessage(IMessage message, FieldDescriptor? field)
    {
        if (_reader.TokenType != JsonTokenType.StartObject)
        {
            throw Unexpected(field, "an object");
        }

        if (_reader.CurrentDepth > MaxMessageDepth)
        {
            throw new EtcdException(EtcdErrors.TooManyOps);
        }

        IList<FieldDescriptor> fields = message.Descriptor.Fields.InFieldNumberOrder();
        while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = ReadText();
            if (fields.FirstOrDefault(member => member.Name == name || member.JsonName == name) is { } knownField)
            {
                _reader.Read();
                ReadField(message, knownField);
            }
            else
            {
                _reader.Skip();
            }
        }
    }

    /// <summary>Reads a field. A second value of the same field replaces the first; null resets it, except in a oneof.</summary>
    private void ReadField(IMessage message, FieldDescriptor field)
    {
        bool isNull = _reader.TokenType == JsonTokenType.Null;
        if (field.IsRepeated || (isNull && field.RealContainingOneof is null))
        {
            field.Accessor.Clear(message);
        }

        if (isNull)
        {
            return;
        }

        if (!field.IsRepeated)
        {
            if (ReadValue(field) is { } value)
            {
                field.Accessor.SetValue(message, value);
            }

            return;
        }

        if (_reader.TokenType != JsonTokenType.StartArray)
        {
            throw Unexpected(field, "an array");
        }

        var list = (IList)field.Accessor.GetValue(message);
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
        {
            if (ReadValue(field) is { } value)
            {
                list.Add(value);
            }
        }
    }

    /// <summary>Reads one value; null in an array is the type's default. Returns null for an unknown enum name, which a newer client may send.</summary>
    private object? ReadValue(FieldDescriptor field)
    {
        switch (field.FieldType)
        {
            case FieldType.Message:
                var message = (IMessage)Activator.CreateInstance(field.MessageType.ClrType)!;
                if (_reader.TokenType != JsonTokenType.Null)
                {
                    ReadMessage(message, field);
                }

                return message;
            case FieldType.Bytes:
                return ReadBytes(field);
            case FieldType.String:
                return _reader.TokenType switch
                {
                    JsonTokenType.String => ReadText(),
                    JsonTokenType.Null => "",
                    _ => throw Unexpected(field, "a string"),
                };
            case FieldType.Bool:
                return _reader.TokenType switch
                {
                    JsonTokenType.True => true,
                    JsonTokenType.False or JsonTokenType.Null => false,
                    _ => throw Unexpected(field, "true or false"),
                };
            case FieldType.Enum:
                return _reader.TokenType == JsonTokenType.String ? field.EnumType.FindValueByName(ReadText())?.Number : ReadInteger<int>(field);
            case FieldType.Int64:
                return ReadInteger<long>(field);
            case FieldType.UInt64:
                return ReadInteger<ulong>(field);
            case FieldType.Int32:
                return ReadInteger<int>(field);
            case FieldType.UInt32:
                return ReadInteger<uint>(field);
            default:
                throw new NotSupportedException($"JSON of {field.FieldType}, the type of {field.FullName}, is not supported.");
        }
    }

    /// <summary>Reads an integer from a number or a string. Also accepts <c>5.0</c> and <c>1e2</c>, as etcd 3.6 does.</summary>
    private readonly T ReadInteger<T>(FieldDescriptor field)
        where T : IBinaryInteger<T>, IMinMaxValue<T>
    {
        bool isNumber = _reader.TokenType is JsonTokenType.Number or JsonTokenType.Null;
        if (isNumber || _reader.TokenType == JsonTokenType.String)
        {
            string text = ReadText();
            if (text == "null")
            {
                return T.Zero;
            }

            if ((isNumber || NumberPattern().IsMatch(text)) && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number))
            {
                T value = T.CreateTruncating(number);
                if (decimal.CreateChecked(value) == number)
                {
                    return value;
                }
            }
        }

        throw Unexpected(field, $"an integer from {T.MinValue} to {T.MaxValue}");
    }

    /// <summary>Reads bytes from base64, or from an array of numbers as etcd 3.5 does.</summary>
    private ByteString ReadBytes(FieldDescriptor field)
    {
        if (_reader.TokenType == JsonTokenType.StartArray)
        {
            List<byte> bytes = [];
            while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
            {
                bytes.Add(ReadInteger<byte>(field));
            }

            return ByteString.CopyFrom([.. bytes]);
        }

        return _reader.TokenType switch
        {
            JsonTokenType.Null => ByteString.Empty,
            JsonTokenType.String when DecodeBase64(_reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(ReadText()) : _reader.ValueSpan) is { } bytes => bytes,
            _ => throw Unexpected(field, "base64"),
        };
    }

    /// <summary>
    /// Accepts the standard and the URL alphabet, but not both in one text, with or without padding; ignores line breaks. Returns null if the text is not
    /// base64.
    /// </summary>
    private static ByteString? DecodeBase64(ReadOnlySpan<byte> text)
    {
        if (text.ContainsAny(" \t"u8))
        {
            return null;
        }

        byte[] bytes = new byte[Base64.GetMaxDecodedFromUtf8Length(text.Length + 3)];
        if (Base64.DecodeFromUtf8(text, bytes, out _, out int length) != OperationStatus.Done)
        {
            string cleanText = Encoding.UTF8.GetString(text).ReplaceLineEndings("");
            if (cleanText.AsSpan().ContainsAny('-', '_') && cleanText.AsSpan().ContainsAny('+', '/'))
            {
                return null;
            }

            cleanText = cleanText.Replace('-', '+').Replace('_', '/');
            string padded = cleanText.EndsWith('=') ? cleanText : cleanText.PadRight((cleanText.Length + 3) / 4 * 4, '=');
            return Base64Text.Decode(padded) is { } decoded ? UnsafeByteOperations.UnsafeWrap(decoded) : null;
        }

        return UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(0, length));
    }

    /// <summary>
    /// Returns the text of the current token. As in Go, invalid UTF-8 and unpaired surrogates become U+FFFD; <c>Utf8JsonReader.GetString</c> would throw.
    /// </summary>
    private readonly string ReadText()
    {
        string text = Encoding.UTF8.GetString(_reader.ValueSpan);
        if (!_reader.ValueIsEscaped)
        {
            return text;
        }

        StringBuilder unescaped = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\')
            {
                unescaped.Append(text[i]);
                continue;
            }

            char escaped = text[++i];
            unescaped.Append(escaped switch
            {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'b' => '\b',
                'f' => '\f',
                'u' => (char)ushort.Parse(text.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
                _ => escaped,
            });
            i += escaped == 'u' ? 4 : 0;
        }

        return Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(unescaped.ToString()));
    }

    private readonly JsonDecodeException Unexpected(FieldDescriptor? field, string expected)
    {
        string actual = _reader.TokenType switch
        {
            JsonTokenType.StartObject => "an object",
            JsonTokenType.StartArray => "an array",
            JsonTokenType.String => "other text",
            _ => Encoding.UTF8.GetString(_reader.ValueSpan[..Math.Min(_reader.ValueSpan.Length, 40)]),
        };
        ReadOnlySpan<byte> textBefore = _body[..(int)_reader.TokenStartIndex];
        int line = textBefore.Count((byte)'\n') + 1;
        int column = textBefore.Length - textBefore.LastIndexOf((byte)'\n');
        return new JsonDecodeException($"json: (line {line}:{column}): {(field is null ? "the request" : "field " + field.Name)}: expected {expected}, got {actual}");
    }

    // A JSON number, or an integer surrounded by white space.
    [GeneratedRegex(@"^(-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?|[ \t\r\n]*-?(0|[1-9][0-9]*)[ \t\r\n]*)\z", RegexOptions.CultureInvariant)]
    private static partial Regex NumberPattern();
}
