using Google.Protobuf;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Encodes and decodes the messages of the peer call FindWatchers.</summary>
internal static class WatcherMessages
{
    public static byte[] Encode(KeyWatchersQuery query) => new FindWatchersRequest
    {
        Ranges = { query.Ranges.Select(RowOf) },
        Revision = query.Revision,
        FromRevision = query.FromRevision,
    }.ToByteArray();

    public static KeyWatchersQuery DecodeQuery(ReadOnlyMemory<byte> bytes)
    {
        FindWatchersRequest request = FindWatchersRequest.Parser.ParseFrom(bytes.Span);
        return new KeyWatchersQuery([.. request.Ranges.Select(RangeOf)])
        {
            Revision = request.Revision,
            FromRevision = request.FromRevision,
        };

        static WatchedRange RangeOf(RangeRow row) => new(row.Key.ToByteArray(), row.RangeEnd.ToByteArray());
    }

    public static byte[] Encode(MemberWatchers watchers) =>
        new FindWatchersResponse { Counts = watchers.Counts, Programs = { watchers.Programs.Select(RowOf) } }.ToByteArray();

    public static MemberWatchers DecodeWatchers(ReadOnlySpan<byte> bytes, ulong memberId, string memberName)
    {
        FindWatchersResponse response = FindWatchersResponse.Parser.ParseFrom(bytes);
        return new MemberWatchers(Required(response.Counts), [.. response.Programs.Select(ProgramOf)]);

        WatchingProgram ProgramOf(ProgramRow row) => new(row.Program, Required(row.Counts), [.. row.Clients.Select(ClientOf)]);

        WatchingClient ClientOf(ClientRow row) => new(memberId, memberName, row.StreamId, row.Address, row.User, Required(row.Counts));
    }

    private static RangeRow RowOf(WatchedRange range) =>
        new() { Key = ByteString.CopyFrom(range.Key), RangeEnd = ByteString.CopyFrom(range.RangeEnd) };

    private static ProgramRow RowOf(WatchingProgram program) =>
        new() { Program = program.Program, Counts = program.Counts, Clients = { program.Clients.Select(RowOf) } };

    private static ClientRow RowOf(WatchingClient client) =>
        new() { StreamId = client.StreamId, Address = client.Address, User = client.User, Counts = client.Counts };

    private static WatcherCounts Required(WatcherCounts? counts) => counts ?? throw new FormatException("counts are missing");
}
