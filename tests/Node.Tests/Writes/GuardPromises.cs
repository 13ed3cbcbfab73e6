using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>The promises that rights, limits and the quota stop a write, and never stop a deletion for lack of space.</summary>
internal static class GuardPromises
{
    /// <summary>The keys of a large run are more than four seconds' worth. A program waits for at most three.</summary>
    private const int WritesPerSecond = 70;

    public static async Task OneForbiddenKeyStopsAllAsync(WriteLab lab, Way way, WriteSize size)
    {
        // The right ends after the preparation, so a finish or an undo cannot live on the rights of its first run.
        WriteMember member = await lab.Guarded;
        WriteScene scene = lab.NewScene(member, way, WriteShape.Growing(size));
        string user = "user" + scene.Folder.Replace('/', '-');
        IAuthService auth = member.Node.Auth;
        async Task GrantAsync(Permission.Types.Type type, string end)
        {
            var permission = new Permission { PermType = type, Key = AuthNode.Bytes(scene.Folder), RangeEnd = AuthNode.Bytes(end) };
            await auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = user, Perm = permission }, member.Root);
        }

        await member.Node.AddUserAsync(user, "pw", member.Root);
        await auth.RoleAddAsync(new AuthRoleAddRequest { Name = user }, member.Root);
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = user, Role = user }, member.Root);
        await GrantAsync(Permission.Types.Type.Readwrite, WriteScene.EndOf(scene.Folder));
        scene = scene with { User = user, Caller = await member.Node.LoginAsync(user, "pw") };
        Write write = await way.PrepareAsync(scene);
        await GrantAsync(Permission.Types.Type.Read, WriteScene.EndOf(scene.Folder));
        await GrantAsync(Permission.Types.Type.Write, scene.LastKey);
        Dictionary<string, long> before = scene.ReadKeys();

        (await write()).AssertRefusal("permission_denied");

        Assert.Equal(before, scene.ReadKeys());
    }

    public static async Task FolderStaysWithinItsBytesAsync(WriteLab lab, Way way, WriteSize size)
    {
        WriteScene scene = lab.NewScene(await lab.Guarded, way, WriteShape.Growing(size));
        Write write = await way.PrepareAsync(scene);
        long maxBytes = (await LimitAsync(scene, maxBytes: 1)).LiveBytes + HalfOfGrowth(scene);
        await LimitAsync(scene, maxBytes);

        (await write()).AssertRefusal("folder_full");

        Assert.InRange((await LimitAsync(scene, maxBytes)).LiveBytes, 0, maxBytes);
    }

    public static async Task FullFolderAllowsDeletionAsync(WriteLab lab, Way way, WriteSize size)
    {
        WriteScene scene = lab.NewScene(await lab.Guarded, way, WriteShape.Light(size));
        Write write = await way.PrepareAsync(scene);
        await LimitAsync(scene, maxBytes: 1);

        (await write()).AssertRefusal(null);

        Assert.Equal(0, (await LimitAsync(scene, maxBytes: 1)).LiveBytes);
    }

    public static async Task RequestIsRefusedBeyondTheRateAsync(WriteLab lab, Way way, WriteSize size)
    {
        WriteScene scene = lab.NewScene(await lab.Guarded, way, WriteShape.Light(size));
        Write write = await way.PrepareAsync(scene);
        await UseUpRateAsync(scene);
        (await write()).AssertRefusal("too_much");
    }

    public static async Task UsedUpRateAllowsDeletionAsync(WriteLab lab, Way way, WriteSize size)
    {
        WriteScene scene = lab.NewScene(await lab.Guarded, way, WriteShape.Light(size));
        Write write = await way.PrepareAsync(scene);
        await UseUpRateAsync(scene);

        (await write()).AssertRefusal(null);

        Assert.DoesNotContain(scene.LastKey, scene.ReadKeys().Keys);
    }

    public static async Task RunLeavesTheRateToProgramsAsync(WriteLab lab, Way way, WriteSize size)
    {
        // Each large run waits for seconds, so all run at the same time.
        Dictionary<string, Task> runs = await lab.Once(("rate", size), async () =>
        {
            WriteMember member = await lab.Guarded;
            List<(Way Way, WriteScene Scene, Write Write)> prepared = [];
            foreach (Way row in WriteMatrix.Rows.Where(row => row.Cells[Promise.FolderRate] == way.Cells[Promise.FolderRate]))
            {
                WriteScene scene = lab.NewScene(member, row, WriteShape.Light(size));
                prepared.Add((row, scene, await row.PrepareAsync(scene)));
            }

            var started = prepared.ToDictionary(run => run.Way.Name, run => RunBesideProgramAsync(run.Scene, run.Write));
            await Record.ExceptionAsync(() => Task.WhenAll(started.Values));
            return started;
        });
        await runs[way.Name];
    }

    public static async Task StoreStaysWithinItsQuotaAsync(WriteLab lab, Way way, WriteSize size)
    {
        WriteScene scene = lab.NewScene(await EmptyAsync(lab), way, WriteShape.Growing(size));
        Write write = await way.PrepareAsync(scene);
        await FillAsync(scene, freeBytes: HalfOfGrowth(scene));

        (await write()).AssertRefusal("no_space");

        EtcdStateMachine machine = scene.Member.Machine;
        Assert.InRange(machine.QuotaUsedBytes, 0, machine.QuotaBytes);
        await Patience.UntilAsync(() => machine.Alarms.Get(AlarmType.Nospace).Count > 0);
    }

    public static async Task FullStoreAllowsDeletionAsync(WriteLab lab, Way way, WriteSize size)
    {
        WriteScene scene = lab.NewScene(await EmptyAsync(lab), way, WriteShape.Light(size));
        Write write = await way.PrepareAsync(scene);
        await FillAsync(scene, freeBytes: 0);
        await Assert.ThrowsAsync<EtcdException>(() => scene.PutAsync("/", [("more", new string('x', 2000))]));
        await Patience.UntilAsync(() => scene.Member.Machine.Alarms.Get(AlarmType.Nospace).Count > 0);

        (await write()).AssertRefusal(null);

        Assert.Empty(scene.ReadKeys());
    }

    private static async Task RunBesideProgramAsync(WriteScene scene, Write write)
    {
        await LimitAsync(scene, writesPerSecond: WritesPerSecond);
        long before = scene.Member.Machine.Kv.CurrentRevision;

        (await write()).AssertRefusal(null);

        Assert.Null(await scene.Node.PutAsync(scene.Target + "of-a-program", scene.Member.Alice));
        Dictionary<string, long> keys = scene.ReadKeys();
        long[] revisions = [.. scene.Shape.Old.Select(key => keys[scene.Target + key.Name])];
        Assert.True(revisions.Min() > before);

        // A larger step would delay a program's write that came just after it.
        Assert.InRange(revisions.CountBy(revision => revision).Max(step => step.Value), 1, WritesPerSecond);
    }

    private static long HalfOfGrowth(WriteScene scene) => scene.Shape.New.Sum(key => key.Value.Length) / 2;

    private static async Task<LimitStatus> LimitAsync(WriteScene scene, long maxBytes = 0, long writesPerSecond = 0) =>
        await scene.Node.Get<ILimitService>().SetAsync(
            new FolderLimit(WriteScene.Bytes(scene.Target), maxBytes, writesPerSecond, false), scene.Member.Root);

    /// <summary>Uses the rate of the next two minutes.</summary>
    private static async Task UseUpRateAsync(WriteScene scene)
    {
        await LimitAsync(scene, writesPerSecond: 1);
        await scene.PutAsync(scene.Target, Enumerable.Range(0, 128).Select(index => ($"flood{index}", "")));
    }

    /// <summary>Returns the member with the small quota, without keys, history and alarm.</summary>
    private static async Task<WriteMember> EmptyAsync(WriteLab lab)
    {
        WriteMember member = await lab.Tight;
        DeleteRangeResponse deleted =
            await member.Node.Keys.DeleteRangeAsync(new() { Key = AuthNode.Bytes("/"), RangeEnd = AuthNode.Bytes("0") }, member.Root);
        if (deleted.Deleted > 0)
        {
            await member.Node.Keys.CompactAsync(new CompactionRequest { Revision = deleted.Header.Revision, Physical = true }, member.Root);
        }

        var disarm = new AlarmRequest
        {
            Action = AlarmRequest.Types.AlarmAction.Deactivate,
            MemberID = deleted.Header.MemberId,
            Alarm = AlarmType.Nospace,
        };
        await member.Node.Get<IMaintenanceService>().AlarmAsync(disarm, member.Root);
        return member;
    }

    /// <summary>Leaves up to 1,000 bytes more than asked for.</summary>
    private static async Task FillAsync(WriteScene scene, long freeBytes)
    {
        EtcdStateMachine machine = scene.Member.Machine;
        while (machine.QuotaBytes - machine.QuotaUsedBytes - freeBytes is > 1000 and var excess)
        {
            await scene.PutAsync("/", [("ballast", new string('b', (int)Math.Min(excess - 500, 1 << 20)))]);
        }
    }
}
