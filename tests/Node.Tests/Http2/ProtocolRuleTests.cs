using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>The rules of RFC 9113 that a client can break, one by one.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class ProtocolRuleTests
{
    private static readonly Dictionary<string, ProtocolRule> Rules = ConnectionRules.All.Concat(RequestRules.All).ToDictionary(static rule => rule.Name);

    public static MatrixTheoryData<string, bool> Names => new(Rules.Keys, [false, true]);

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_server_reports_the_error_that_the_rule_demands(string name, bool isEncrypted)
    {
        ProtocolRule rule = Rules[name];
        var release = new TaskCompletionSource<RangeResponse>();
        await using ClientPortServer server = await ClientPortServer.StartAsync(isEncrypted: isEncrypted);
        server.KeyValue.OnRange = (_, _) => new(release.Task);
        await using FrameClient client = await FrameClient.ConnectAsync(server.Address, isEncrypted);
        foreach (SentFrame frame in rule.Frames)
        {
            await client.SendAsync(frame.Type, frame.Flags, frame.StreamId, frame.Payload);
        }

        Assert.Equal(rule.Errors, await client.ReceiveErrorsAsync());
        release.SetResult(new RangeResponse());
    }
}
