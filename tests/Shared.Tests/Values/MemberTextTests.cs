using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Tests.Values;

public sealed class MemberTextTests
{
    [Theory]
    [InlineData("infra0", 0xABCUL, "infra0", true)]
    [InlineData("infra0", 0UL, "infra0", true)]
    [InlineData(" ", 0xABCUL, " ", true)]
    [InlineData("", 0xABCUL, "abc", false)]
    [InlineData("", ulong.MaxValue, "ffffffffffffffff", false)]
    [InlineData(null, 0x8E9E05C52164694DUL, "8e9e05c52164694d", false)]
    public void A_member_without_a_name_is_called_by_its_id(string? name, ulong id, string shown, bool isStarted)
    {
        Assert.Equal(shown, MemberText.NameOrId(name, id));
        Assert.Equal(shown, new MemberView { MemberId = id, Name = name ?? "" }.NameOrId());
        Assert.Equal(isStarted, new KnownMember(id, shown, []).IsStarted);
    }
}
