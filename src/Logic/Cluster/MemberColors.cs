using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Cluster;

/// <summary>Gives each member one colour on all pages: the value of the attribute <c>data-member</c>, which sets the style variable <c>--member</c>.</summary>
internal static class MemberColors
{
    public const int Count = MemberTenure.ColorCount;

    /// <summary>Returns 1 to <see cref="Count"/>. A member keeps its colour when others come and go, and after its removal.</summary>
    public static int Of(ClusterView view, ulong memberId) => view.FindTenure(memberId)?.Color ?? 1;
}

/// <summary>Gives each member a place in drawings, which it keeps when others come and go.</summary>
internal static class MemberPlaces
{
    /// <summary>Returns the place, from 0; there can be gaps. A member whose tenure is not recorded comes after all others.</summary>
    public static int Of(ClusterView view, ulong memberId) => view.FindTenure(memberId)?.Place ?? view.AllTenures().Count;
}
