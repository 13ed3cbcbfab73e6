using System.Buffers.Text;
using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Operations;

/// <summary>
/// A kind of unary request, in protobuf and in JSON. All connections of a load share it, so it has no state. The caller passes the random generator.
/// </summary>
internal abstract class UnaryOperation
{
    public abstract string GrpcPath { get; }

    public abstract string JsonPath { get; }

    /// <summary>The size of the largest request in either encoding.</summary>
    public abstract int MaximumSize { get; }

    /// <summary>Minimum size of a successful response in protobuf. A shorter response counts as an error.</summary>
    public virtual int MinimumAnswerBytes => 0;

    public abstract int Encode(Span<byte> destination, Random random);

    public abstract int EncodeJson(Span<byte> destination, Random random);

    /// <summary>Copies text, and returns the unused part of the span.</summary>
    protected static Span<byte> Append(Span<byte> destination, scoped ReadOnlySpan<byte> text)
    {
        text.CopyTo(destination);
        return destination[text.Length..];
    }

    /// <summary>Writes bytes as base64, and returns the unused part of the span.</summary>
    protected static Span<byte> AppendBase64(Span<byte> destination, scoped ReadOnlySpan<byte> bytes)
    {
        Base64.EncodeToUtf8(bytes, destination, out _, out int written);
        return destination[written..];
    }
}

/// <summary>Chooses between two kinds of requests, reads and writes.</summary>
internal sealed class OperationMix
{
    private readonly UnaryOperation _read;
    private readonly UnaryOperation _write;
    private readonly int _readPercent;

    /// <param name="read">Chosen in <paramref name="readPercent"/> of 100 cases.</param>
    /// <param name="readPercent">0 to 100.</param>
    public OperationMix(UnaryOperation read, UnaryOperation write, int readPercent)
    {
        _read = read;
        _write = write;
        _readPercent = readPercent;
    }

    public static OperationMix Of(UnaryOperation operation) => new(operation, operation, 100);

    public int MaximumSize => Math.Max(_read.MaximumSize, _write.MaximumSize);

    public UnaryOperation ChooseNext(Random random) => ReferenceEquals(_read, _write) || random.Next(100) < _readPercent ? _read : _write;
}

/// <summary>KV.Put of one key.</summary>
internal sealed class PutOperation(KeySpace keys) : UnaryOperation
{
    public override string GrpcPath => "/etcdserverpb.KV/Put";

    public override string JsonPath => "/v3/kv/put";

    public override int MaximumSize => 64 + ((keys.KeySize + keys.Value.Length) * 3 / 2);

    public override int Encode(Span<byte> destination, Random random)
    {
        var writer = new ProtoWriter(destination);
        KeySpace.WriteKey(writer.Bytes(1, keys.KeySize), keys.Next(random));
        keys.Value.CopyTo(writer.Bytes(2, keys.Value.Length));
        return writer.Length;
    }

    public override int EncodeJson(Span<byte> destination, Random random)
    {
        Span<byte> key = stackalloc byte[keys.KeySize];
        KeySpace.WriteKey(key, keys.Next(random));
        Span<byte> unused = Append(destination, "{\"key\":\""u8);
        unused = AppendBase64(unused, key);
        unused = Append(unused, "\",\"value\":\""u8);
        unused = AppendBase64(unused, keys.Value);
        unused = Append(unused, "\"}"u8);
        return destination.Length - unused.Length;
    }
}

/// <summary>KV.Range of one key or of all keys, or KV.RangeStream of all keys.</summary>
internal sealed class RangeOperation(KeySpace keys, bool serializable, bool readsAllKeys, bool isStreamed = false) : UnaryOperation
{
    private readonly byte[] _first = keys.FirstKey();
    private readonly byte[] _end = keys.RangeEnd();

    public override string GrpcPath => isStreamed ? "/etcdserverpb.KV/RangeStream" : "/etcdserverpb.KV/Range";

    public override string JsonPath => "/v3/kv/range";

    public override int MaximumSize => 96 + (keys.KeySize * 3);

    public override int MinimumAnswerBytes => (keys.KeySize + keys.Value.Length) * (readsAllKeys ? keys.Keys : 1);

    public override int Encode(Span<byte> destination, Random random)
    {
        var writer = new ProtoWriter(destination);
        Span<byte> key = writer.Bytes(1, keys.KeySize);
        if (readsAllKeys)
        {
            _first.CopyTo(key);
            _end.CopyTo(writer.Bytes(2, _end.Length));
        }
        else
        {
            KeySpace.WriteKey(key, keys.Next(random));
        }
        writer.Varint(7, serializable ? 1 : 0);
        return writer.Length;
    }

    public override int EncodeJson(Span<byte> destination, Random random)
    {
        Span<byte> key = stackalloc byte[keys.KeySize];
        KeySpace.WriteKey(key, readsAllKeys ? 0 : keys.Next(random));
        Span<byte> unused = Append(destination, "{\"key\":\""u8);
        unused = AppendBase64(unused, key);
        if (readsAllKeys)
        {
            unused = Append(unused, "\",\"range_end\":\""u8);
            unused = AppendBase64(unused, _end);
        }
        unused = Append(unused, serializable ? "\",\"serializable\":true}"u8 : "\"}"u8);
        return destination.Length - unused.Length;
    }
}

/// <summary>
/// KV.Range or KV.RangeStream of a page of keys at one revision, starting with a random key. Clients that list keys in pages send such requests.
/// </summary>
internal sealed class PageOperation(KeySpace keys, bool serializable, long revision, bool isStreamed = false) : UnaryOperation
{
    private const int PageKeys = 500;
    private readonly int _count = Math.Min(PageKeys, Math.Max(1, keys.Keys / 2));
    private readonly byte[] _end = keys.RangeEnd();

    public override string GrpcPath => isStreamed ? "/etcdserverpb.KV/RangeStream" : "/etcdserverpb.KV/Range";

    public override string JsonPath => "/v3/kv/range";

    public override int MaximumSize => 160 + (keys.KeySize * 3);

    public override int MinimumAnswerBytes => (keys.KeySize + keys.Value.Length) * _count;

    public override int Encode(Span<byte> destination, Random random)
    {
        var writer = new ProtoWriter(destination);
        KeySpace.WriteKey(writer.Bytes(1, keys.KeySize), ChooseFirstKey(random));
        _end.CopyTo(writer.Bytes(2, _end.Length));
        writer.Varint(3, _count);
        writer.Varint(4, revision);
        writer.Varint(7, serializable ? 1 : 0);
        return writer.Length;
    }

    public override int EncodeJson(Span<byte> destination, Random random)
    {
        Span<byte> key = stackalloc byte[keys.KeySize];
        KeySpace.WriteKey(key, ChooseFirstKey(random));
        Span<byte> unused = Append(destination, "{\"key\":\""u8);
        unused = AppendBase64(unused, key);
        unused = Append(unused, "\",\"range_end\":\""u8);
        unused = AppendBase64(unused, _end);
        unused = Append(unused, "\",\"limit\":"u8);
        unused = AppendNumber(unused, _count);
        unused = Append(unused, ",\"revision\":"u8);
        unused = AppendNumber(unused, revision);
        unused = Append(unused, serializable ? ",\"serializable\":true}"u8 : "}"u8);
        return destination.Length - unused.Length;
    }

    /// <summary>The first key of a page, chosen so that a whole page follows even at a revision before the newest.</summary>
    private long ChooseFirstKey(Random random) => random.NextInt64(keys.Keys - _count);

    private static Span<byte> AppendNumber(Span<byte> destination, long value)
    {
        Utf8Formatter.TryFormat(value, destination, out int written);
        return destination[written..];
    }
}

/// <summary>KV.Txn: if the key exists, writes it and reads it back, else writes it.</summary>
internal sealed class TxnOperation(KeySpace keys) : UnaryOperation
{
    private const int CompareGreater = 1;

    public override string GrpcPath => "/etcdserverpb.KV/Txn";

    public override string JsonPath => "/v3/kv/txn";

    public override int MaximumSize => 320 + (6 * keys.KeySize) + (3 * keys.Value.Length);

    public override int Encode(Span<byte> destination, Random random)
    {
        long number = keys.Next(random);
        int keyField = ProtoWriter.BytesFieldSize(keys.KeySize);
        int putSize = keyField + ProtoWriter.BytesFieldSize(keys.Value.Length);
        var writer = new ProtoWriter(destination);
        var compare = new ProtoWriter(writer.Bytes(1, 2 + keyField + 2));
        compare.Varint(1, CompareGreater); // result GREATER; target VERSION is the default
        KeySpace.WriteKey(compare.Bytes(3, keys.KeySize), number);
        compare.MemberOfOneof(4, 0);
        WritePut(writer.Bytes(2, ProtoWriter.BytesFieldSize(putSize)), putSize, number);
        var range = new ProtoWriter(writer.Bytes(2, ProtoWriter.BytesFieldSize(keyField)));
        var rangeBody = new ProtoWriter(range.Bytes(1, keyField));
        KeySpace.WriteKey(rangeBody.Bytes(1, keys.KeySize), number);
        WritePut(writer.Bytes(3, ProtoWriter.BytesFieldSize(putSize)), putSize, number);
        return writer.Length;
    }

    public override int EncodeJson(Span<byte> destination, Random random)
    {
        Span<byte> key = stackalloc byte[keys.KeySize];
        KeySpace.WriteKey(key, keys.Next(random));
        Span<byte> unused = Append(destination, "{\"compare\":[{\"result\":\"GREATER\",\"target\":\"VERSION\",\"version\":\"0\",\"key\":\""u8);
        unused = AppendBase64(unused, key);
        unused = Append(unused, "\"}],\"success\":["u8);
        unused = AppendPut(unused, key);
        unused = Append(unused, ",{\"request_range\":{\"key\":\""u8);
        unused = AppendBase64(unused, key);
        unused = Append(unused, "\"}}],\"failure\":["u8);
        unused = AppendPut(unused, key);
        unused = Append(unused, "]}"u8);
        return destination.Length - unused.Length;
    }

    private Span<byte> AppendPut(Span<byte> destination, scoped ReadOnlySpan<byte> key)
    {
        Span<byte> unused = Append(destination, "{\"request_put\":{\"key\":\""u8);
        unused = AppendBase64(unused, key);
        unused = Append(unused, "\",\"value\":\""u8);
        unused = AppendBase64(unused, keys.Value);
        return Append(unused, "\"}}"u8);
    }

    private void WritePut(Span<byte> destination, int putSize, long number)
    {
        var operation = new ProtoWriter(destination);
        var put = new ProtoWriter(operation.Bytes(2, putSize));
        KeySpace.WriteKey(put.Bytes(1, keys.KeySize), number);
        keys.Value.CopyTo(put.Bytes(2, keys.Value.Length));
    }
}

/// <summary>Auth.Authenticate with the name and password of one user.</summary>
internal sealed class LoginOperation : UnaryOperation
{
    private readonly byte[] _grpcRequest;
    private readonly byte[] _jsonRequest;

    public LoginOperation(string name, string password)
    {
        var request = new AuthenticateRequest { Name = name, Password = password };
        _grpcRequest = request.ToByteArray();
        _jsonRequest = Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(request));
    }

    public override string GrpcPath => "/etcdserverpb.Auth/Authenticate";

    public override string JsonPath => "/v3/auth/authenticate";

    public override int MaximumSize => Math.Max(_grpcRequest.Length, _jsonRequest.Length);

    public override int Encode(Span<byte> destination, Random random) => Copy(_grpcRequest, destination);

    public override int EncodeJson(Span<byte> destination, Random random) => Copy(_jsonRequest, destination);

    private static int Copy(byte[] request, Span<byte> destination)
    {
        request.CopyTo(destination);
        return request.Length;
    }
}
