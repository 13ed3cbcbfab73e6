using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Clients;

/// <summary>
/// Many clients that read and write at all members, without waiting for each other. So reads overlap, and a member that is cut off gets
/// reads after each write of the others.
/// </summary>
internal sealed class Crowd(SimulatedWorld world, RequestMaker requests, int number)
{
    private const int PutPercent = 20;

    private static readonly ByteString s_key = ByteString.CopyFromUtf8("k0");

    public void RunWhile(Func<bool> goesOn) => world.Scheduler.Every(world.Settings.CrowdEveryUs, () =>
    {
        SimulatedMember member = world.Scheduler.OneOf([.. world.Members.Values]);
        if (member is { IsUp: true, Life: { } life } && life.Conf.Learners.Contains(life.MemberId))
        {
            life.Enter(() => life.Threads.Run(() => ConfirmAsync(life)));
        }
        else
        {
            IMessage request = world.Scheduler.Chance(PutPercent) ? requests.Put() : new RangeRequest { Key = s_key };
            Writer.Ask(world, number, member, request, static _ => { });
        }

        return goesOn();
    });

    /// <summary>A learner refuses the linearizable reads of clients, but its pages and its own work ask the leader too.</summary>
    private async void ConfirmAsync(MemberLife learner)
    {
        long floor = world.History.HighestShown;
        try
        {
            await learner.Runtime.Consensus.Reads.WaitAsync(CancellationToken.None);
        }
        catch (EtcdException)
        {
            return;
        }

        if (learner.State.Kv.CurrentRevision < floor)
        {
            throw new InvalidOperationException($"learner {learner.Member.Id} shows less than what had been seen before: revision {floor}");
        }
    }
}
