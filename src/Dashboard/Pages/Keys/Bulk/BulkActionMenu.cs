using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Logic.Runs;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>An action on many keys at once.</summary>
public enum BulkAction
{
    Delete,

    /// <summary>Copy or move to another folder.</summary>
    Copy,

    /// <summary>Move the whole folder.</summary>
    Rename,

    /// <summary>Copy the differences that the user chooses to another folder.</summary>
    Promote,
    Compare,
    Restore,

    /// <summary>Replace a text in the values.</summary>
    Replace,
    Import,
    Export,
}

/// <summary>Base of the parts of the Keys page that start bulk actions.</summary>
public abstract class BulkActionMenu : LiveComponent
{
    [Parameter, EditorRequired]
    public KeysAddress Address { get; set; } = null!;

    [Parameter, EditorRequired]
    public WriteRights Rights { get; set; } = null!;

    [Parameter]
    public EventCallback<BulkAction> OnChoose { get; set; }

    /// <summary>Why bulk actions cannot write any key; null if the user can write some keys.</summary>
    private protected string? BulkRefusal => WriteRefusal ?? (Rights.AllowsAnyKey ? null : "Your roles do not let you write any keys.");
}
