using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Encodes a watch response in pieces of any size, without a copy of its keys and values. Not thread-safe.</summary>
internal sealed class WatchResponseParts : IDisposable
{
    /// <summary>The most bytes that an event with a previous value needs besides keys and values.</summary>
    public const int MaxEventOverheadBytes = 128;

    private const byte EventsTag = (WatchResponse.EventsFieldNumber << 3) | 2;
    private const byte TypeTag = Event.TypeFieldNumber << 3;
    private const byte KvTag = (Event.KvFieldNumber << 3) | 2;
    private const byte PrevKvTag = (Event.PrevKvFieldNumber << 3) | 2;
    private const byte KeyTag = (KeyValue.KeyFieldNumber << 3) | 2;
    private const byte CreateRevisionTag = KeyValue.CreateRevisionFieldNumber << 3;
    private const byte ModRevisionTag = KeyValue.ModRevisionFieldNumber << 3;
    private const byte VersionTag = KeyValue.VersionFieldNumber << 3;
    private const byte ValueTag = (KeyValue.ValueFieldNumber << 3) | 2;
    private const byte LeaseTag = KeyValue.LeaseFieldNumber << 3;

    /// <summary>The tags and numbers between keys and values. Each part is copied before the next one is made.</summary>
    private readonly byte[] _fields = new byte[MaxEventOverheadBytes];
    private readonly IEnumerator<ReadOnlyMemory<byte>> _parts;
    private ReadOnlyMemory<byte> _part;
    private int _length;

    public WatchResponseParts(WatchResponse response) => _parts = PartsOf(response).GetEnumerator();

    public static WatchResponse WithoutEvents(WatchResponse response) => new()
    {
        Header = response.Header,
        WatchId = response.WatchId,
        Created = response.Created,
        Canceled = response.Canceled,
        CompactRevision = response.CompactRevision,
        CancelReason = response.CancelReason,
        Fragment = response.Fragment,
    };

    /// <summary>Fills the target with the next bytes of the encoding.</summary>
    public void CopyNext(Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            if (_part.IsEmpty)
            {
                _part = _parts.MoveNext() ? _parts.Current : throw new InvalidOperationException("The watch response has no more bytes.");
            }

            int size = Math.Min(_part.Length, target.Length);
            _part.Span[..size].CopyTo(target);
            _part = _part[size..];
            target = target[size..];
        }
    }

    public void Dispose() => _parts.Dispose();

    private IEnumerable<ReadOnlyMemory<byte>> PartsOf(WatchResponse response)
    {
        // The events have the highest field number, so they come last.
        yield return WithoutEvents(response).ToByteArray();

        foreach (Event change in response.Events)
        {
            AddLength(EventsTag, change.CalculateSize());
            AddNumber(TypeTag, (long)change.Type);
            for (int field = 0; field < 2; field++)
            {
                if ((field == 0 ? change.Kv : change.PrevKv) is not { } keyValue)
                {
                    continue;
                }

                AddLength(field == 0 ? KvTag : PrevKvTag, keyValue.CalculateSize());
                if (!keyValue.Key.IsEmpty)
                {
                    AddLength(KeyTag, keyValue.Key.Length);
                    yield return TakeFields();
                    yield return keyValue.Key.Memory;
                }

                AddNumber(CreateRevisionTag, keyValue.CreateRevision);
                AddNumber(ModRevisionTag, keyValue.ModRevision);
                AddNumber(VersionTag, keyValue.Version);
                if (!keyValue.Value.IsEmpty)
                {
                    AddLength(ValueTag, keyValue.Value.Length);
                    yield return TakeFields();
                    yield return keyValue.Value.Memory;
                }

                AddNumber(LeaseTag, keyValue.Lease);
            }

            yield return TakeFields();
        }
    }

    private void AddNumber(byte tag, long value) => _length = KeyValueWire.WriteNumber(_fields, _length, tag, value);

    private void AddLength(byte tag, int length)
    {
        _fields[_length] = tag;
        _length = KeyValueWire.WriteVarint(_fields, _length + 1, (uint)length);
    }

    private ReadOnlyMemory<byte> TakeFields()
    {
        ReadOnlyMemory<byte> fields = _fields.AsMemory(0, _length);
        _length = 0;
        return fields;
    }
}
