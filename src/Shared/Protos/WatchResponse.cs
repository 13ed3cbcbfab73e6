using Google.Protobuf;

namespace WebEtcd.Shared.Protos;

/// <summary>Many watchers get the same events. The events are encoded once; only the header and the watch id are encoded for each watcher.</summary>
public sealed partial class WatchResponse
{
    private const byte HeaderTag = (HeaderFieldNumber << 3) | 2;
    private const byte WatchIdTag = WatchIdFieldNumber << 3;
    private const byte EventsTag = (EventsFieldNumber << 3) | 2;

    /// <summary>Maximum number of events in a joined response. Only small events are joined, so such a response has at most half a megabyte.</summary>
    private const int MaxJoinedEvents = 32;

    /// <summary>Bytes of keys and values in the events.</summary>
    public long PayloadBytes
    {
        get
        {
            long bytes = 0;
            for (int i = 0; i < Events.Count; i++)
            {
                bytes += Events[i].PayloadBytes;
            }

            return bytes;
        }
    }

    private bool HasOnlyEvents => Events.Count > 0 && Header is not null && !Created && !Canceled && !Fragment && CompactRevision == 0 && CancelReason.Length == 0;

    /// <summary>Whether the events of the next response can be added to this one.</summary>
    public bool CanJoin(WatchResponse next) =>
        next.WatchId == WatchId
        && Events.Count + next.Events.Count <= MaxJoinedEvents
        && HasOnlyEvents
        && next.HasOnlyEvents
        && Events[0].IsEncodingCached
        && next.Events.All(static item => item.IsEncodingCached);

    /// <summary>Adds the events of a response for which <see cref="CanJoin"/> is true.</summary>
    public void Join(WatchResponse next)
    {
        Events.AddRange(next.Events);
        Header = next.Header;
    }

    /// <summary>Returns the encoded size in bytes; -1 if <see cref="WriteShared"/> cannot be used.</summary>
    public int SharedSize()
    {
        if (!HasOnlyEvents)
        {
            return -1;
        }

        int size = 2 + Header.CalculateSize() + (WatchId == 0 ? 0 : 1 + CodedOutputStream.ComputeInt64Size(WatchId));
        foreach (Event item in Events)
        {
            if (!item.IsEncodingCached)
            {
                return -1;
            }

            int length = item.Encoding.Length;
            size += 1 + CodedOutputStream.ComputeLengthSize(length) + length;
        }

        return size;
    }

    /// <summary>Writes the same bytes as <see cref="MessageExtensions.WriteTo(IMessage, Span{byte})"/>, but reuses the encoded events.</summary>
    /// <param name="target">Must have the length <see cref="SharedSize"/>.</param>
    public void WriteShared(Span<byte> target)
    {
        int headerSize = Header.CalculateSize();
        target[0] = HeaderTag;
        target[1] = (byte)headerSize;
        Header.WriteTo(target.Slice(2, headerSize));
        target = target[(2 + headerSize)..];
        if (WatchId != 0)
        {
            target[0] = WatchIdTag;
            target = WriteNumber(target[1..], (ulong)WatchId);
        }

        foreach (Event item in Events)
        {
            byte[] encoding = item.Encoding;
            target[0] = EventsTag;
            target = WriteNumber(target[1..], (ulong)encoding.Length);
            encoding.CopyTo(target);
            target = target[encoding.Length..];
        }
    }

    private static Span<byte> WriteNumber(Span<byte> target, ulong value)
    {
        int position = 0;
        for (; value >= 0x80; value >>= 7)
        {
            target[position++] = (byte)(value | 0x80);
        }

        target[position++] = (byte)value;
        return target[position..];
    }
}
