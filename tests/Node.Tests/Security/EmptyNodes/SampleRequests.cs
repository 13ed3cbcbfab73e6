using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>Valid arguments for every RPC and every method of a service, so that no call ends at the check of its input.</summary>
internal static class SampleRequests
{
    public const string Key = "team/plan";
    public const long Lease = 7;

    private static readonly byte[] Name = AuthNode.Bytes(Key).ToByteArray();
    private static readonly byte[] Folder = "team/"u8.ToArray();
    private static readonly LogQuery Lines = new(NodeLogLevel.Debug, "", 10);

    private static readonly object[] Arguments =
    [
        new AccessQuery("root", Name, default),
        new BackupQuery("backup.db", Folder),
        new BusiestQuery(),
        new ChangesQuery(Folder, 10),
        new ClusterLogQuery(Lines),
        new ConnectionsQuery("", 0, 10),
        new FindQuery(Folder, "plan", 10),
        new FolderLimit(Folder, 1, 0, ReportsOnly: false),
        new FolderQuery(Folder, (byte)'/', default, null, 10),
        new KeyRevisionsQuery(Name, 0, 10),
        new KeyWatchersQuery([new WatchedRange(Name, [])]),
        new LeaseQuery(null, 10),
        new NewToken("token"),
        new PasswordChange("old", "new"),
        new PreviewQuery([Name], 10),
        new QueueQuery(Folder, null, 10, 10),
        new RaftLogQuery(0, 10),
        new RevisionDiffQuery(Folder, 1, 1, null, 10),
        new SpaceQuery(Folder, (byte)'/', null),
        new TokenRevocation("token"),
        new WatchesQuery("", OnlyBehind: false, null, 10),
        new WatchPlace(1, 1),
        new ReadOnlyMemory<byte>(Folder),
        Lines,
        NodeLogLevel.Debug,
        DateTimeOffset.UnixEpoch,
    ];

    /// <summary>Returns a request for each way that the RPC can take. The first one has no name.</summary>
    public static IEnumerable<(string Variant, IMessage Request)> Of(MessageDescriptor type)
    {
        IMessage request = Fill(type);
        yield return ("", request);
        var local = new RangeRequest { Key = AuthNode.Bytes(Key), Serializable = true };
        switch (request)
        {
            case RangeRequest:
                yield return (" serializable", local);
                break;
            case TxnRequest:
                yield return (" serializable", new TxnRequest { Success = { new RequestOp { RequestRange = local } } });
                yield return (" write", new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = local.Key } } } });
                break;
            case DeleteRangeRequest:
                yield return (" previous", new DeleteRangeRequest { Key = local.Key, PrevKv = true });
                break;
            case AlarmRequest:
                yield return (" raise", new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = AlarmType.Nospace });
                break;
            case MemberListRequest:
                yield return (" linearizable", new MemberListRequest { Linearizable = true });
                break;
        }
    }

    public static object? ArgumentOf(Type type) => type switch
    {
        _ when type.IsAssignableTo(typeof(IMessage)) => Fill(((IMessage)Activator.CreateInstance(type)!).Descriptor),
        _ when type == typeof(Stream) => new MemoryStream(new byte[4096]),
        _ when type.IsAssignableTo(typeof(Delegate)) => null,
        _ => Arguments.SingleOrDefault(argument => argument.GetType() == type)
            ?? throw new InvalidOperationException($"Add a sample of {type.Name} to {nameof(SampleRequests)}."),
    };

    private static IMessage Fill(MessageDescriptor type)
    {
        IMessage message = type.Parser.ParseFrom([]);
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder())
        {
            object? value = (field.Name, field.FieldType) switch
            {
                ("key" or "name", FieldType.Bytes) => AuthNode.Bytes(Key),
                ("name" or "user" or "role" or "password", FieldType.String) => "intruder",
                ("ID" or "targetID", FieldType.UInt64) => 7UL,
                ("ID" or "lease" or "rev", FieldType.Int64) => Lease,
                ("TTL", FieldType.Int64) => 1000L,
                ("revision", FieldType.Int64) when message is CompactionRequest => 2L,
                ("create_request" or "leader" or "perm", FieldType.Message) => Fill(field.MessageType),
                ("compare", FieldType.Message) => Fill(field.MessageType),
                ("peerURLs", FieldType.String) => "http://127.0.0.1:1",
                _ => null,
            };
            if (value is not null && field.IsRepeated)
            {
                ((System.Collections.IList)field.Accessor.GetValue(message)).Add(value);
            }
            else if (value is not null)
            {
                field.Accessor.SetValue(message, value);
            }
        }

        return message;
    }
}
