using System.Buffers;
using System.Buffers.Text;
using System.Collections;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>
/// Writes messages as JSON into a pooled buffer, as etcd's gateway does: compact, with the names of the proto file, without fields that have their default value.
/// Key-value pairs are encoded without temporary objects, because large ranges and watch events consist of them. A comma follows each member and element;
/// the closing bracket replaces the last comma. Not thread-safe.
/// </summary>
internal sealed class JsonOutput : IKeyValueVisitor, IBufferWriter<byte>, IDisposable
{
    private const int InitialBytes = 4096;
    private const int MaxReusedBytes = 256 * 1024;

    /// <summary>The pool keeps a buffer of each size for a long time, so larger ones are left to the garbage collector.</summary>
    private const int MaxPooledBytes = 4 * 1024 * 1024;

    [ThreadStatic]
    private static JsonOutput? _reusable;

    private static readonly SearchValues<char> EscapedCharacters = SearchValues.Create(
        "\"\\<>&\u2028\u2029\u0000\u0001\u0002\u0003\u0004\u0005\u0006\u0007\u0008\u0009\u000a\u000b\u000c\u000d\u000e\u000f\u0010\u0011\u0012\u0013\u0014\u0015\u0016\u0017\u0018\u0019\u001a\u001b\u001c\u001d\u001e\u001f");

    private byte[] _buffer = BufferPool.OfProcess.Rent(InitialBytes);
    private int _length;

    private JsonOutput()
    {
    }

    /// <summary>The text so far. Valid until the next write or <see cref="Dispose"/>.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, _length);

    /// <inheritdoc cref="Written"/>
    public ReadOnlyMemory<byte> WrittenMemory => _buffer.AsMemory(0, _length);

    /// <summary>Returns an empty output. Dispose it to return the buffer to the pool.</summary>
    public static JsonOutput Rent()
    {
        JsonOutput output = _reusable ?? new JsonOutput();
        _reusable = null;
        output._length = 0;
        return output;
    }

    public void Dispose()
    {
        if (_buffer.Length <= MaxReusedBytes && _reusable is null)
        {
            _reusable = this;
            return;
        }

        ReturnBuffer();
        _buffer = [];
    }

    public void Clear() => _length = 0;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureSpace(Math.Max(1, sizeHint));
        return _buffer.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count) => _length += count;

    public void WriteByte(byte value)
    {
        EnsureSpace(1);
        _buffer[_length++] = value;
    }

    public void WriteRaw(ReadOnlySpan<byte> value)
    {
        EnsureSpace(value.Length);
        value.CopyTo(_buffer.AsSpan(_length));
        _length += value.Length;
    }

    /// <summary>Closes an object or array: the bracket replaces the comma after the last member or element, if the object or array is not empty.</summary>
    public void WriteClosingBracket(byte bracket)
    {
        if (_buffer[_length - 1] == (byte)',')
        {
            _buffer[_length - 1] = bracket;
        }
        else
        {
            WriteByte(bracket);
        }
    }

    public void WriteNumber<T>(T value)
        where T : IUtf8SpanFormattable
    {
        EnsureSpace(20);
        value.TryFormat(_buffer.AsSpan(_length), out int written, default, CultureInfo.InvariantCulture);
        _length += written;
    }

    /// <summary>Writes a number as a string, the form of 64-bit integers in protobuf's JSON.</summary>
    public void WriteQuotedNumber<T>(T value)
        where T : IUtf8SpanFormattable
    {
        WriteByte((byte)'"');
        WriteNumber(value);
        WriteByte((byte)'"');
    }

    public void WriteBase64(ReadOnlySpan<byte> value)
    {
        EnsureSpace(Base64.GetMaxEncodedToUtf8Length(value.Length) + 2);
        Span<byte> target = _buffer.AsSpan(_length);
        target[0] = (byte)'"';
        OperationStatus status = Base64.EncodeToUtf8(value, target[1..], out _, out int written);
        Debug.Assert(status == OperationStatus.Done);
        target[written + 1] = (byte)'"';
        _length += written + 2;
    }

    public void WriteText(string value)
    {
        WriteByte((byte)'"');
        ReadOnlySpan<char> remaining = value;
        while (true)
        {
            int position = remaining.IndexOfAny(EscapedCharacters);
            ReadOnlySpan<char> plain = position < 0 ? remaining : remaining[..position];
            EnsureSpace(Encoding.UTF8.GetMaxByteCount(plain.Length));
            _length += Encoding.UTF8.GetBytes(plain, _buffer.AsSpan(_length));
            if (position < 0)
            {
                break;
            }

            WriteEscaped(remaining[position]);
            remaining = remaining[(position + 1)..];
        }

        WriteByte((byte)'"');
    }

    public void WriteMessage(IMessage message)
    {
        if (message is not IEncodedOnce { IsEncodingCached: true } shared)
        {
            WriteFields(message);
        }
        else if (shared.Json is { } json)
        {
            WriteRaw(json);
        }
        else
        {
            int start = _length;
            WriteFields(message);
            shared.Json = Written[start..].ToArray();
        }
    }

    /// <summary>Like <see cref="WriteMessage"/>, but an event keeps no copy of its text.</summary>
    public void WriteWithoutCache(IMessage message) => WriteFields(message);

    /// <summary>Writes a message without its closing bracket, so that further members can follow.</summary>
    public void BeginMessage(IMessage message)
    {
        WriteByte((byte)'{');
        foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            object? value = field.Accessor.GetValue(message);
            bool isSet = field.RealContainingOneof is { } oneof ? oneof.Accessor.GetCaseFieldDescriptor(message) == field : !IsDefault(field, value);
            if (isSet)
            {
                WriteText(field.Name);
                WriteByte((byte)':');
                WriteValue(field, value!);
                WriteByte((byte)',');
            }
        }
    }

    /// <summary>Writes a key as an element of the list <c>kvs</c>, with a comma after it.</summary>
    public void Visit(in KeyValueView keyValue)
    {
        WriteKeyValue(keyValue);
        WriteByte((byte)',');
    }

    private void WriteKeyValue(in KeyValueView keyValue)
    {
        WriteByte((byte)'{');
        WriteField("\"key\":"u8, keyValue.Key);
        WriteField("\"create_revision\":"u8, keyValue.CreateRevision);
        WriteField("\"mod_revision\":"u8, keyValue.ModRevision);
        WriteField("\"version\":"u8, keyValue.Version);
        WriteField("\"value\":"u8, keyValue.Value);
        WriteField("\"lease\":"u8, keyValue.Lease);
        WriteClosingBracket((byte)'}');
    }

    private void WriteField(ReadOnlySpan<byte> label, ReadOnlySpan<byte> value)
    {
        if (!value.IsEmpty)
        {
            WriteRaw(label);
            WriteBase64(value);
            WriteByte((byte)',');
        }
    }

    private void WriteField(ReadOnlySpan<byte> label, long value)
    {
        if (value != 0)
        {
            WriteRaw(label);
            WriteQuotedNumber(value);
            WriteByte((byte)',');
        }
    }

    private void WriteFields(IMessage message)
    {
        if (message is KeyValue keyValue)
        {
            WriteKeyValue(KeyValueView.Of(keyValue));
            return;
        }

        BeginMessage(message);
        WriteClosingBracket((byte)'}');
    }

    private static bool IsDefault(FieldDescriptor field, object? value) => value switch
    {
        null or "" or false or 0L or 0UL or 0 or 0U => true,
        ByteString bytes => bytes.IsEmpty,
        IList list => list.Count == 0,
        _ => field.FieldType == FieldType.Enum && (int)value == 0,
    };

    private void WriteValue(FieldDescriptor field, object value)
    {
        switch (value)
        {
            case IList list:
                WriteByte((byte)'[');
                foreach (object element in list)
                {
                    WriteValue(field, element);
                    WriteByte((byte)',');
                }

                WriteClosingBracket((byte)']');
                break;
            case IMessage message:
                WriteMessage(message);
                break;
            case ByteString bytes:
                WriteBase64(bytes.Span);
                break;
            case string text:
                WriteText(text);
                break;
            case bool flag:
                WriteRaw(flag ? "true"u8 : "false"u8);
                break;
            case long number:
                WriteQuotedNumber(number);
                break;
            case ulong number:
                WriteQuotedNumber(number);
                break;
            case uint number:
                WriteNumber(number);
                break;
            default:
                if (field.FieldType == FieldType.Enum && field.EnumType.FindValueByNumber((int)value) is { } name)
                {
                    WriteText(name.Name);
                }
                else
                {
                    WriteNumber((int)value);
                }

                break;
        }
    }

    private void WriteEscaped(char value)
    {
        switch (value)
        {
            case '"':
                WriteRaw("\\\""u8);
                return;
            case '\\':
                WriteRaw("\\\\"u8);
                return;
            case '\n':
                WriteRaw("\\n"u8);
                return;
            case '\r':
                WriteRaw("\\r"u8);
                return;
            case '\t':
                WriteRaw("\\t"u8);
                return;
        }

        WriteRaw("\\u"u8);
        EnsureSpace(4);
        Utf8Formatter.TryFormat((ushort)value, _buffer.AsSpan(_length), out int written, new StandardFormat('x', 4));
        _length += written;
    }

    /// <summary>Makes room for this many further bytes.</summary>
    public void EnsureSpace(int bytes)
    {
        if (_buffer.Length - _length < bytes)
        {
            Grow(bytes);
        }
    }

    private void Grow(int bytes)
    {
        long newSize = Math.Max((long)_buffer.Length * 2, (long)_length + bytes);
        int size = (int)Math.Min(newSize, Array.MaxLength);
        byte[] larger = size <= MaxPooledBytes ? BufferPool.OfProcess.Rent(size) : GC.AllocateUninitializedArray<byte>(size);
        _buffer.AsSpan(0, _length).CopyTo(larger);
        ReturnBuffer();
        _buffer = larger;
    }

    private void ReturnBuffer()
    {
        if (_buffer.Length <= MaxPooledBytes)
        {
            BufferPool.OfProcess.Return(_buffer);
        }
    }
}
