using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

public sealed class LeaseRevokerTests
{
    [Fact]
    public async Task A_leader_without_a_confirmation_keeps_the_leases_and_claims_no_number_of_expired_ones()
    {
        var logs = new CapturedLogs();
        await using AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-revoker-").FullName, [], services => services.AddLogging(log => log.AddProvider(logs)));
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 60 }, CallContext.None);
        node.Runtime.Consensus.Reads.Close(EtcdErrors.Timeout);

        await node.ExpireLeasesAsync();

        string warning = Assert.Single(logs.Lines, line => line.Text.Contains("not revoked yet")).Text;
        Assert.StartsWith("Expired leases, if there are any, are not revoked yet", warning, StringComparison.Ordinal);
        Assert.True(node.Runtime.State.Machine.Leases.Exists(7));
    }
}
