using System.Numerics;
using Google.Protobuf;

namespace WebEtcd.Shared.Protos;

/// <summary>Many watchers get the same events. The events are encoded once; only the header and the watch id are encoded for each watcher.</summary>
public sealed partial class WatchResponse
{
    private const byte HeaderTag = (HeaderFieldNumber << 3) | 2;
    private const byte EventsTag = (EventsFieldNumber << 3) | 2;

    /// <summary>Maximum number of events in a joined response. Only small events are joined, so such a response has at most half a megabyte.</summary>
    private const int MaxJoinedEvents = 32;

    /// <summary>Whether the response was read from history, and begins before the revision that was current then. It is not encoded.</summary>
    public bool HasPastEvents { get; set; }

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

        int size = 2 + SizeOfField(Header.ClusterId) + SizeOfField(Header.MemberId) + SizeOfField((ulong)Header.Revision)
            + SizeOfField(Header.RaftTerm) + SizeOfField((ulong)WatchId);
        for (int i = 0; i < Events.Count; i++)
        {
            Event item = Events[i];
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
        Span<byte> rest = WriteField(target[2..], ResponseHeader.ClusterIdFieldNumber, Header.ClusterId);
        rest = WriteField(rest, ResponseHeader.MemberIdFieldNumber, Header.MemberId);
        rest = WriteField(rest, ResponseHeader.RevisionFieldNumber, (ulong)Header.Revision);
        rest = WriteField(rest, ResponseHeader.RaftTermFieldNumber, Header.RaftTerm);
        target[0] = HeaderTag;
        target[1] = (byte)(target.Length - 2 - rest.Length);
        target = WriteField(rest, WatchIdFieldNumber, (ulong)WatchId);
        for (int i = 0; i < Events.Count; i++)
        {
            byte[] encoding = Events[i].Encoding;
            target[0] = EventsTag;
            target = WriteNumber(target[1..], (ulong)encoding.Length);
            encoding.CopyTo(target);
            target = target[encoding.Length..];
        }
    }

    /// <summary>The tag, and seven bits of the number in each byte. Zero is not written.</summary>
    private static int SizeOfField(ulong value) => value == 0 ? 0 : 2 + (BitOperations.Log2(value) / 7);

    private static Span<byte> WriteField(Span<byte> target, int fieldNumber, ulong value)
    {
        if (value == 0)
        {
            return target;
        }

        target[0] = (byte)(fieldNumber << 3);
        return WriteNumber(target[1..], value);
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
