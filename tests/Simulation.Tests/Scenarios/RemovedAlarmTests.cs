using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Simulation.Tests.Scenarios;

public sealed class RemovedAlarmTests
{
    [Fact]
    public void Only_the_NOSPACE_alarm_of_a_removed_member_ends()
    {
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), new Tampering());
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(WorldSettings.Second);
        MemberLife leader = world.Leader!;
        ulong removed = world.Members.Keys.First(id => id != leader.MemberId);
        var monitor = new FullDiskMonitor(
            leader.State, leader.Runtime.State.Storage, leader.Services.Quota, leader.Services.Proposer, leader.Runtime.Headers, leader.Runtime.Clock,
            NullLogger<FullDiskMonitor>.Instance, memory: null);
        foreach (ulong id in (ulong[])[removed, leader.MemberId])
        {
            var raise = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = id, Alarm = AlarmType.Nospace };
            Run(() => leader.Services.Proposer.ProposeAsNodeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = raise }, default).AsTask());
        }

        Run(() => JoinServices.ClusterOf(leader.Runtime).ChangeAsync(MembershipChange.OfId(MembershipChangeKind.Remove, removed), default));
        Assert.Equal(2, leader.State.Alarms.Get(AlarmType.Nospace).Count);
        Run(() => monitor.DisarmRemovedMembersAsync(default));

        Assert.Equal(leader.MemberId, Assert.Single(leader.State.Alarms.Get(AlarmType.Nospace)).MemberID);

        void Run(Func<Task> work)
        {
            Task task = Task.CompletedTask;
            leader.Enter(() => leader.Threads.Run(() => task = work()));
            world.RunUntil(() => task.IsCompletedSuccessfully);
        }
    }
}
